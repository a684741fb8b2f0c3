import EtcdBase
import EtcdSystem
import Glibc

/// Paths as users write them.
package enum PathText {
    /// The absolute path without empty parts and ".". Two texts for one place then become equal, unless links are involved.
    package static func absolute(_ path: String) -> String {
        let parts = (path.hasPrefix("/") ? path : workingDirectory + "/" + path).split(separator: "/").filter { $0 != "." }
        return "/" + parts.joined(separator: "/")
    }

    /// Whether `path` is `folder` or lies below it, also by way of links. Neither has to exist.
    package static func isInside(_ path: String, _ folder: String) -> Bool {
        func parts(_ path: String) -> [Substring] {
            let all: [Substring] = absolute(path).split(separator: "/")
            for count in all.indices.reversed() {
                guard let real = Files.resolved("/" + all[...count].joined(separator: "/")) else { continue }
                return real.split(separator: "/") + all[count...].dropFirst()
            }
            return all
        }
        return parts(path).starts(with: parts(folder))
    }

    private static var workingDirectory: String {
        guard let text = unsafe getcwd(nil, 0) else { return "" }
        defer { unsafe free(text) }
        return unsafe String(cString: text)
    }
}
