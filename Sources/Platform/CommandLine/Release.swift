/// The version information of the suite's programs.
package enum Release {
    /// The etcd release whose interfaces and behaviour this suite implements. Clients and peers compare it.
    package static let etcd = "3.6.0"
    package static let api = "3.6"
    package static let name = "etcd-swift"
    /// Our own release.
    package static let version = "0.1.0"

    package static var platform: String {
        #if arch(x86_64)
            "linux/amd64"
        #else
            "linux/arm64"
        #endif
    }

    /// The commit that the program was built from. `Sources/Scripts/release.sh` writes it over this text in the linked file, so that a new
    /// commit compiles nothing.
    package static var commit: String {
        let text: StaticString = "unknown (not built by make in a git clone)"
        return String(decoding: text.description.utf8.prefix { $0 != 0 }, as: UTF8.self)
    }
}
