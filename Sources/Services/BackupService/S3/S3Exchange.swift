import EtcdBase
import EtcdHTTP
import EtcdSystem

/// One request to the storage, and its answer. A long body comes from a file or goes into one, a piece at a time.
final class S3Exchange: HTTP1ClientHandler {
    /// A part of a file that is sent.
    struct Upload {
        var path: String
        var offset: Int
        var count: Int
    }

    private(set) var response: HTTP1ClientResponse?
    private(set) var failure: HTTP1ClientFailure?
    /// Of the files on this side.
    private(set) var fileFailure: FileError?
    private(set) var isOver = false
    private(set) var body = ByteBuffer()
    private let target: BackupCopy?
    private var written = 0
    private var source: FileDescriptor?
    private var offset = 0
    private var end = 0
    private static let pieceBytes = 256 << 10
    /// Listings have at most 1000 names, and everything else but a download is shorter.
    private static let bodyBytesMax = 16 << 20

    /// `target`: the file for the body of a successful answer. What an earlier attempt has left in it goes.
    init(_ upload: Upload?, target: BackupCopy?) throws(FileError) {
        self.target = target
        if let upload {
            (offset, end) = (upload.offset, upload.offset + upload.count)
            source = try FileDescriptor(upload.path)
        }
        if let target { try target.file.truncate(to: 0) }
    }

    func run(_ request: HTTP1ClientRequest, _ context: HTTP1ClientContext, _ url: TransportURL) {
        let connection = HTTP1ClientConnection(context, url: url)
        connection.begin(request, self)
        if source != nil { requestWritable(connection) }
        while !isOver { context.loop.turn() }
        connection.close()
        if fileFailure == nil, let target { do throws(FileError) { try target.file.sync() } catch { fileFailure = error } }
    }

    func requestWritable(_ connection: HTTP1ClientConnection) {
        guard offset < end else { return connection.finishBody() }
        var piece = ByteBuffer(capacity: Self.pieceBytes)
        do throws(FileError) {
            guard let count = try source?.read(min(Self.pieceBytes, end - offset), at: offset, into: &piece), count > 0 else {
                throw FileError("read", "the snapshot", code: 0)
            }
            offset += count
            connection.write(piece.span)
        } catch { stop(connection, error) }
    }

    func responseBegan(_ connection: HTTP1ClientConnection, _ response: HTTP1ClientResponse) { self.response = response }

    func responseBody(_ connection: HTTP1ClientConnection, _ bytes: RawSpan) {
        guard let target, response?.status == 200 else {
            if body.count + bytes.byteCount <= Self.bodyBytesMax { body.append(bytes) }
            return
        }
        do throws(FileError) {
            try target.file.write(bytes, at: written)
            written += bytes.byteCount
        } catch { stop(connection, error) }
    }

    func responseEnded(_ connection: HTTP1ClientConnection) { isOver = true }

    func failed(_ connection: HTTP1ClientConnection, _ failure: HTTP1ClientFailure) {
        self.failure = failure
        isOver = true
    }

    private func stop(_ connection: HTTP1ClientConnection, _ error: FileError) {
        fileFailure = error
        isOver = true
        connection.close()
    }
}
