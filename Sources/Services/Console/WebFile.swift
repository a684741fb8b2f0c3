import CConsoleFiles
import CEtcdSystem
import EtcdBase
import EtcdHTTP
import Synchronization
import TextFormats

/// One of the files that are compiled into the program, and how it is sent. Any thread.
final class WebFile: Sendable {
    /// By their paths below `/ui/`. Made at the first request.
    static let all: [String: WebFile] = {
        var files: [String: WebFile] = [:]
        for index in 0..<console_file_count() {
            let file = unsafe console_file_at(index)
            let path = unsafe String(cString: file.path)
            files[path] = WebFile(path, Bytes(unsafe String(cString: file.text)))
        }
        return files
    }()

    private let content: Bytes
    private let type: String
    /// In quotes. It is sent as a weak one, because the compressed form has it too.
    private let tag: String
    /// Made when a client first accepts it.
    private let compressed = Mutex<Bytes?>(nil)

    private init(_ path: String, _ content: Bytes) {
        self.content = content
        type = Self.type(of: path)
        tag = "\"\(String(content.count, radix: 16))-\(String(CRC32C.checksum(content.span), radix: 16))\""
    }

    private static func type(of path: String) -> String {
        if path.hasSuffix(".html") { return "text/html; charset=utf-8" }
        if path.hasSuffix(".css") { return "text/css; charset=utf-8" }
        if path.hasSuffix(".js") { return "text/javascript; charset=utf-8" }
        return path.hasSuffix(".svg") ? "image/svg+xml" : "text/plain; charset=utf-8"
    }

    func answer(to request: HTTPRequest) -> PlainAnswer {
        var headers = [("ETag", "W/" + tag), ("Vary", "Accept-Encoding")]
        let known = Self.items(request.header("if-none-match"))
        if known.contains(where: { $0 == tag || $0 == "W/" + tag }) { return PlainAnswer(status: 304, headers: headers) }
        headers.append(("Content-Type", type))
        guard Self.acceptsGzip(request), let body = compressedContent else { return PlainAnswer(status: 200, headers: headers, body: content) }
        return PlainAnswer(status: 200, headers: headers + [("Content-Encoding", "gzip")], body: body)
    }

    /// The items of a header's list, without blanks.
    private static func items(_ value: String?) -> [String] { (value ?? "").split(separator: ",").map { $0.filter { $0 != " " && $0 != "\t" } } }

    /// A weight of zero refuses an encoding (RFC 9110 §12.4.2).
    private static func acceptsGzip(_ request: HTTPRequest) -> Bool {
        items(request.header("accept-encoding")).contains { $0 == "gzip" || $0.hasPrefix("gzip;q=") && $0.contains { $0 >= "1" && $0 <= "9" } }
    }

    private var compressedContent: Bytes? {
        compressed.withLock { kept in
            if kept == nil { kept = Self.gzip(content.array) }
            return kept
        }
    }

    /// Nil if that saves nothing.
    private static func gzip(_ plain: [UInt8]) -> Bytes? {
        let compressed: [UInt8] = Deflate.gzip.compress(plain)
        return compressed.count < plain.count ? Bytes(compressed) : nil
    }
}
