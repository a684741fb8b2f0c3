import EtcdSystem

extension Files {
    /// Makes a durable copy under a name that is not in use.
    package static func copy(_ source: String, to target: String) throws {
        let from = try FileDescriptor(source)
        let to = try FileDescriptor(target, [.write, .create, .exclusive])
        try from.forEachPiece { try to.write($0, at: $1) }
        try to.sync()
    }
}
