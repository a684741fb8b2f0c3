import EtcdBase

extension Logger {
    /// The line with which the process ends when it can do nothing else, as `fatal` writes it. The journal gets it from standard error.
    func lastLine(_ message: String) -> LastLine {
        var out = ByteBuffer(capacity: 512)
        format.append(LogLine(level: .fatal, message: message, fields: [:], file: #fileID, line: #line), microseconds: 0, to: &out)
        let text = out.span.array
        let time = Array(LogFormat.time(0).utf8)
        var (descriptors, files): ([Int32], [String]) = ([], [])
        for output in outputs {
            switch output {
            case .descriptor(let descriptor): descriptors.append(descriptor)
            case .file(let file): files.append(file.path)
            case .journal: descriptors.append(2)
            case .function, .memory: break
            }
        }
        let timeStart = text.indices.first { text[$0...].starts(with: time) }
        return LastLine(text, timeStart: timeStart, descriptors: descriptors, files: files)
    }
}
