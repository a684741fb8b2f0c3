import CommandLine
import TextFormats

/// The names of copied keys.
package struct MirrorNames {
    package let prefix: [UInt8]
    let destination: [UInt8]

    package init(prefix: String, destination: String, isAtRoot: Bool) throws(ExitError) {
        if isAtRoot, !destination.isEmpty {
            throw .arguments("`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one")
        }
        self.prefix = Array(prefix.utf8)
        self.destination = isAtRoot ? [] : destination.isEmpty ? self.prefix : Array(destination.utf8)
    }

    func copy(of key: [UInt8]) throws(ExitError) -> [UInt8] {
        let name = destination + key.dropFirst(prefix.count)
        guard !name.isEmpty else {
            throw ExitError(
                ExitError.Status.error, "the key \(GoText.quote(key)) has no name left without its prefix; give a --dest-prefix or a longer --prefix")
        }
        return name
    }
}
