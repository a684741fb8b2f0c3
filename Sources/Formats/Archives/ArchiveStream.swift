import EtcdBase
import EtcdSystem

/// Bytes that are made piece by piece as they are read. Each step of packing and unpacking reads one stream and is the source of the next, so that
/// the memory does not depend on the size of a file. One thread uses it.
final class ArchiveStream {
    /// Returns the next piece, which may be empty; nil at the end.
    typealias Source = () throws(ArchiveError) -> [UInt8]?

    static let pieceBytes = 128 << 10

    /// What messages call the content.
    let name: String
    private var source: Source?
    private var buffer: [UInt8] = []
    private var position = 0

    init(name: String, _ source: @escaping Source) {
        self.name = name
        self.source = source
    }

    convenience init(_ bytes: [UInt8]) {
        self.init(name: "the data") { nil }
        buffer = bytes
    }

    /// `progress` receives the number of bytes read so far, and the size of the file.
    convenience init(file path: String, progress: @escaping (Int, Int) -> Void) throws(ArchiveError) {
        let reader: FileReader
        do throws(FileError) { reader = try FileReader(path) } catch { throw ArchiveError(error) }
        self.init(name: path) { () throws(ArchiveError) in
            defer { progress(reader.offset, reader.size) }
            return try reader.next()
        }
    }

    /// The next `count` bytes, which stay unread; fewer only at the end.
    func peek(_ count: Int) throws(ArchiveError) -> [UInt8] {
        let count = try fill(count)
        return Array(buffer[position..<position + count])
    }

    /// The next `count` bytes; fewer only at the end.
    func take(_ count: Int) throws(ArchiveError) -> [UInt8] {
        let bytes = try peek(count)
        position += bytes.count
        return bytes
    }

    func isAtEnd() throws(ArchiveError) -> Bool { try fill(1) == 0 }

    /// The next line with its line feed, which is missing at the end and after `bytesMax` bytes.
    func line(bytesMax: Int) throws(ArchiveError) -> [UInt8] {
        let count = try fill(bytesMax)
        return try take(buffer[position..<position + count].firstIndex(of: 0x0A).map { $0 + 1 - position } ?? count)
    }

    /// Offers the complete lines of the next piece to `decode`, and takes them unless it returns nil. The end of the stream is never offered.
    func wholeLines(decodedBy decode: (RawSpan) -> [UInt8]?) throws(ArchiveError) -> [UInt8]? {
        guard try fill(Self.pieceBytes) == Self.pieceBytes, let last = buffer[position..<position + Self.pieceBytes].lastIndex(of: 0x0A) else {
            return nil
        }
        guard let bytes = decode(buffer.rawSpan.extracting(position..<last + 1)) else { return nil }
        position = last + 1
        return bytes
    }

    /// All that is left; nil if that is more than `bytesMax`.
    func rest(bytesMax: Int, expected: Int = 0) throws(ArchiveError) -> [UInt8]? {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(expected)
        while try !isAtEnd() {
            bytes += try take(Self.pieceBytes)
            guard bytes.count <= bytesMax else { return nil }
        }
        return bytes
    }

    /// Reads on without keeping anything, and returns the number of bytes; nil if that is more than `bytesMax`.
    func skipRest(bytesMax: Int) throws(ArchiveError) -> Int? {
        var count = 0
        while try !isAtEnd() {
            count += buffer.count - position
            position = buffer.count
            guard count <= bytesMax else { return nil }
        }
        return count
    }

    /// `check` is given the number of bytes that the file is about to have.
    func write(to file: borrowing FileDescriptor, check: (Int) throws(ArchiveError) -> Void = { _ in }) throws(ArchiveError) {
        var count = 0
        while try !isAtEnd() {
            let piece = try take(Self.pieceBytes)
            count += piece.count
            try check(count)
            do throws(FileError) { try file.append(piece.rawSpan) } catch { throw ArchiveError(error) }
        }
    }

    /// Writes a file that only its owner can read, and syncs it. After a failure there is no such file.
    func write(to path: String) throws(ArchiveError) {
        if let source = Files.stamp(name), Files.stamp(path) == source { throw ArchiveError("\(path) cannot be written while it is read") }
        let file: FileDescriptor
        do throws(FileError) { file = try FileDescriptor(path, [.write, .create, .truncate]) } catch { throw ArchiveError(error) }
        do throws(ArchiveError) {
            try write(to: file)
            do throws(FileError) { try file.sync() } catch { throw ArchiveError(error) }
        } catch {
            if (try? Files.kind(path)) == .file { try? Files.remove(path) }
            throw error
        }
    }

    func damaged(_ reason: String) -> ArchiveError { ArchiveError("\(name) is damaged: \(reason). Take another copy") }

    func truncated() -> ArchiveError { ArchiveError("\(name) is truncated: it ends before its content does. Copy it again, or use another copy") }

    /// Returns how many of `count` bytes there are.
    private func fill(_ count: Int) throws(ArchiveError) -> Int {
        while buffer.count - position < count, let source {
            guard let piece = try source() else {
                self.source = nil
                break
            }
            buffer = position == buffer.count ? piece : Array(buffer[position...]) + piece
            position = 0
        }
        return min(count, buffer.count - position)
    }

    private final class FileReader {
        let size: Int
        private(set) var offset = 0
        private let file: FileDescriptor

        init(_ path: String) throws(FileError) {
            let file = try FileDescriptor(path)
            size = try file.size()
            self.file = file
        }

        func next() throws(ArchiveError) -> [UInt8]? {
            var buffer = ByteBuffer()
            do throws(FileError) { offset += try file.read(ArchiveStream.pieceBytes, at: offset, into: &buffer) } catch { throw ArchiveError(error) }
            return buffer.isEmpty ? nil : buffer.span.array
        }
    }
}
