import CEtcdSystem

/// The format of /etc/hosts, resolv.conf and nsswitch.conf: lines of words, and comments that reach to the end of a line.
package enum SystemTable {
    /// `comments` has the characters that begin one.
    package static func rows(_ file: [UInt8], comments: String = "#") -> [[String]] {
        let marks = Array(comments.utf8)
        return file.split(separator: UInt8(ascii: "\n")).map { line in
            line.prefix { !marks.contains($0) }.split { $0 <= UInt8(ascii: " ") }.map { String(decoding: $0, as: UTF8.self) }
        }
    }
}

package func environmentVariable(_ name: String) -> String? { unsafe getenv(name).map { unsafe String(cString: $0) } }

/// The name of this machine; empty if the system does not report one.
package func machineName() -> String {
    var name: [CChar] = [CChar](repeating: 0, count: 256)
    unsafe _ = gethostname(&name, 255)
    return String(terminated: name)
}

extension String {
    /// From a buffer that a C function has filled.
    package init(terminated buffer: [CChar]) { self.init(decoding: buffer.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self) }

    /// A domain name without the dot that marks it as complete.
    package var withoutFinalDot: String { hasSuffix(".") ? String(dropLast()) : self }
}
