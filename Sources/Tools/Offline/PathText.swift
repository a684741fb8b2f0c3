import EtcdBase
import Glibc

/// Paths as users write them.
package enum PathText {
    /// The absolute path without empty parts and ".". Two texts for one place then become equal, unless links are involved.
    package static func absolute(_ path: String) -> String {
        let parts = (path.hasPrefix("/") ? path : workingDirectory + "/" + path).split(separator: "/").filter { $0 != "." }
        return "/" + parts.joined(separator: "/")
    }

    /// Without links; nil if there is no such file.
    static func resolved(_ path: String) -> String? {
        guard let text = unsafe realpath(path, nil) else { return nil }
        defer { unsafe free(text) }
        return unsafe String(cString: text)
    }

    private static var workingDirectory: String {
        guard let text = unsafe getcwd(nil, 0) else { return "" }
        defer { unsafe free(text) }
        return unsafe String(cString: text)
    }
}
