import EtcdBase

/// What the name of a tool's output stands for. Decides whether it may be replaced: only an ordinary file is, and links are followed.
/// Everything else is written to, or refused.
package enum OutputPlace {
    /// An ordinary file or none yet, by a name that is no link.
    case file(String)
    case pipe(OutputPipe)

    /// `-` is standard output. Waits for the reader of a FIFO. To be called before the process opens anything, because a name such as
    /// /dev/fd/3 has to mean a descriptor of the caller.
    package init(_ name: String) throws(OutputFailure) {
        switch try Self.find(name) {
        case .file(let path): self = .file(path)
        case .descriptor(let number): self = .pipe(try OutputPipe(inherited: number, name: name == "-" ? "standard output" : name))
        case .special: self = .pipe(try OutputPipe(opening: name))
        }
    }

    /// The path of `file`, for an output that is read again later and can be nothing else.
    package static func ordinaryFile(_ name: String) throws(OutputFailure) -> String {
        guard case .file(let path) = try find(name) else { throw .refused("\(name) is no ordinary file; name another place") }
        return path
    }

    /// Messages must not go there then.
    package var isStandardOutput: Bool { if case .pipe(let pipe) = self { pipe.isSame(as: 1) } else { false } }

    private enum Found { case file(String), descriptor(Int32), special }

    private static func find(_ name: String) throws(OutputFailure) -> Found {
        if name == "-" { return .descriptor(1) }
        let kind: Files.Kind?
        do throws(FileError) { kind = try Files.kind(name) } catch {
            // A link that the kernel does not follow is not followed here either: a circle, or that of another user in /tmp.
            guard Files.target(ofLink: name) == nil else { throw .file(error) }
            return .file(name)
        }
        if kind == .directory { throw .refused("\(name) is a directory; name a file in it") }
        var path = name
        // The kernel follows no more links than that.
        for _ in 0..<40 {
            let directory = Files.directory(of: path)
            if let number = path.split(separator: "/").last.flatMap({ Int32($0) }), holdsOwnDescriptors(directory) { return .descriptor(number) }
            guard let next = Files.target(ofLink: path) else { break }
            path = next.hasPrefix("/") ? next : "\(directory)/\(next)"
        }
        // A link in /proc may lead to a file that does not have the name which the link shows.
        return kind == .other || Files.stamp(path)?.inode != Files.stamp(name)?.inode ? .special : .file(path)
    }

    private static func holdsOwnDescriptors(_ directory: String) -> Bool {
        guard let own = Files.resolved("/proc/self/fd") else { return directory == "/dev/fd" }
        return Files.resolved(directory) == own
    }
}
