import CEtcdSystem
import EtcdBase
import Glibc

/// The earlier parts of a `RollingFile`, beside it under names with a time: `NAME-TIME.EXTENSION`, with `.gz` when compressed.
package struct EarlierFiles {
    private let directory: String
    private let prefix: String
    private let suffix: String

    init(_ path: String) {
        directory = Files.directory(of: path)
        (prefix, suffix) = EarlierFiles.parts(of: String(path.split(separator: "/").last ?? ""))
    }

    private static func parts(of name: String) -> (prefix: String, suffix: String) {
        guard let dot = name.lastIndex(of: ".") else { return (name + "-", "") }
        return (name[..<dot] + "-", String(name[dot...]))
    }

    /// Whether a file of this name is the one at `path`, or was.
    package static func isPart(_ name: String, of path: String) -> Bool {
        let file = String(path.split(separator: "/").last ?? "")
        let parts = parts(of: file)
        return name == file || name.hasPrefix(parts.prefix) && (name.hasSuffix(parts.suffix) || name.hasSuffix(parts.suffix + ".gz"))
    }

    /// The name for a file that was full at this time (milliseconds since 1970).
    static func name(of path: String, _ milliseconds: Int64, isLocal: Bool) -> String {
        let file = String(path.split(separator: "/").last ?? "")
        let parts = parts(of: file)
        return String(path.dropLast(file.count)) + parts.prefix + time(milliseconds, isLocal: isLocal) + parts.suffix
    }

    /// 2026-11-21T09-12-00.123: texts in the order of the times.
    private static func time(_ milliseconds: Int64, isLocal: Bool) -> String {
        var seconds = time_t(milliseconds / 1000)
        var date = unsafe tm()
        unsafe _ = isLocal ? localtime_r(&seconds, &date) : gmtime_r(&seconds, &date)
        let parts = unsafe [date.tm_year + 1900, date.tm_mon + 1, date.tm_mday, date.tm_hour, date.tm_min, date.tm_sec]
        let texts = parts.map { ($0 < 10 ? "0" : "") + String($0) }
        let fraction = String(1000 + milliseconds % 1000).dropFirst()
        return texts[..<3].joined(separator: "-") + "T" + texts[3...].joined(separator: "-") + "." + fraction
    }

    /// Removes those that are too many or too old, and compresses the others if the rules say so. What fails is tried again the next time.
    func tidy(_ rules: RollingFileRules, now: Int64) {
        var files = found
        if let count = rules.earlierFilesMax { remove(&files) { index, _ in index >= count } }
        if let age = rules.ageMax {
            let oldest = EarlierFiles.time(now - age.nanoseconds / 1_000_000, isLocal: rules.usesLocalTime)
            remove(&files) { _, time in time < oldest }
        }
        guard rules.compresses else { return }
        for file in files where !file.name.hasSuffix(".gz") { compress("\(directory)/\(file.name)") }
    }

    /// The newest first.
    private var found: [(time: String, name: String)] {
        let names = (try? Files.list(directory)) ?? []
        return names.compactMap { name in
            let plain = name.hasSuffix(".gz") ? String(name.dropLast(3)) : name
            guard plain.hasPrefix(prefix), plain.hasSuffix(suffix) else { return nil }
            let time = String(plain.dropFirst(prefix.count).dropLast(suffix.count))
            guard time.count == 23, time.allSatisfy({ $0.isNumber || "-T.".contains($0) }) else { return nil }
            return (time, name)
        }.ordered { $0.time > $1.time }
    }

    private func remove(_ files: inout [(time: String, name: String)], _ isOver: (Int, String) -> Bool) {
        var kept: [(time: String, name: String)] = []
        for (index, file) in files.enumerated() {
            if isOver(index, file.time) { try? Files.remove("\(directory)/\(file.name)") } else { kept.append(file) }
        }
        files = kept
    }

    private func compress(_ path: String) {
        let temporary = path + ".gz.new"
        do throws(FileError) {
            try Self.compress(path, to: temporary)
            try Files.rename(temporary, to: path + ".gz")
            try Files.remove(path)
        } catch {
            try? Files.remove(temporary)
        }
    }

    /// A gzip file may consist of several streams, so only one piece is in memory at a time.
    private static func compress(_ source: String, to target: String) throws(FileError) {
        let input = try FileDescriptor(source)
        let output = try FileDescriptor(target, [.writeOnly, .create, .truncate], permissions: try Files.permissions(source))
        for position in stride(from: 0, through: try input.size(), by: 1 << 18) {
            var piece = ByteBuffer()
            try input.read(1 << 18, at: position, into: &piece)
            let packed: [UInt8] = Deflate.gzip.compress(piece.span.array)
            try output.write(packed.rawSpan, at: output.size())
        }
    }
}
