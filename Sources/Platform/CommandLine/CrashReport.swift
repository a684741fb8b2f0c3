import CStacks

/// The report that a program writes to standard error after a fatal signal (docs/reference/report-a-bug.md).
package enum CrashReport {
    /// Call this first in `main`. The client library does not contain this module, so applications keep their own signal handlers.
    package static func install() {
        unsafe stacks_report_crashes("version: \(Release.name) \(Release.version), commit \(Release.commit), \(processor)")
    }

    private static var processor: String {
        #if arch(arm64)
            "arm64"
        #else
            "amd64"
        #endif
    }
}
