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
            let piece = try StandardStreams.readPiece(of: descriptor, named: path == "-" ? "standard input" : path)
            done += piece.count
            if done > 1 << 20 { bar.update(done, of: size) { GoText.size(UInt64($0)) } }
            return piece
        }
    }
}
