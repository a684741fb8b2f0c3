import CommandLine
import EtcdSystem
import Exports
import Glibc
import TextFormats

extension ExportFile {
    package static func read(_ path: String, _ name: String) throws(ExitError) -> ExportFile {
        let descriptor = path == "-" ? 0 : unsafe open(path, O_RDONLY | O_NOCTTY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .input(FileError("open", path, code: errno).description) }
        defer { if path != "-" { close(descriptor) } }
        var status = stat()
        let size = unsafe fstat(descriptor, &status) == 0 ? Int(status.st_size) : 0
        var (bar, done) = (ProgressBar("Reading"), 0)
        defer { bar.interrupt() }
        return try ExportFile(name: name) { () throws(ExitError) in
            let piece = path == "-" ? try StandardStreams.readPiece() : try readPiece(descriptor, path)
            done += piece.count
            if done > 1 << 20 { bar.update(done, of: size) { GoText.size(UInt64($0)) } }
            return piece
        }
    }

    /// The file may be a pipe, which cannot be read at an offset.
    private static func readPiece(_ descriptor: Int32, _ path: String) throws(ExitError) -> [UInt8] {
        var buffer = [UInt8](repeating: 0, count: 1 << 16)
        while true {
            let count = unsafe buffer.withUnsafeMutableBytes { unsafe Glibc.read(descriptor, $0.baseAddress, $0.count) }
            if count >= 0 { return Array(buffer[..<count]) }
            guard errno == EINTR else { throw .input(FileError("read", path, code: errno).description) }
        }
    }
}
