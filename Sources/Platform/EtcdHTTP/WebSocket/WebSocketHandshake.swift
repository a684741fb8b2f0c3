import EtcdBase
import EtcdSystem

/// The request with which a client asks to go over to a WebSocket (RFC 6455 §4.2), and the response to it.
struct WebSocketHandshake {
    /// The head of the response.
    let response: String

    static let refusal = PlainAnswer(
        status: 400, headers: [("Sec-WebSocket-Version", "13"), ("Content-Type", "text/plain; charset=utf-8")],
        body: Bytes("a WebSocket needs Sec-WebSocket-Version: 13 and a Sec-WebSocket-Key of 16 bytes in base64\n"))

    /// Nil: `refusal` is the answer.
    init?(_ head: borrowing RequestHead) {
        guard head.text(of: "sec-websocket-version") == "13", let key = head.text(of: "sec-websocket-key"),
            Base64.decode(Array(key.utf8))?.count == 16
        else { return nil }
        let accept = Base64.text(Crypto.digest("SHA1", Array((key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11").utf8)))
        var lines = ["HTTP/1.1 101 Switching Protocols", "Upgrade: websocket", "Connection: Upgrade", "Sec-WebSocket-Accept: \(accept)"]
        // A browser that has offered protocols closes the connection unless one of them is chosen.
        if head.text(of: "sec-websocket-protocol")?.hasPrefix("Bearer") == true { lines.append("Sec-WebSocket-Protocol: Bearer") }
        response = lines.joined(separator: "\r\n") + "\r\n\r\n"
    }

    /// The token of a page's user. Pages cannot set `Authorization` for a WebSocket, and offer the protocols `Bearer` and TOKEN in its place.
    static func token(_ head: borrowing RequestHead) -> String? {
        let protocols = (head.text(of: "sec-websocket-protocol") ?? "").split(separator: ",").map { $0.filter { $0 != " " } }
        return protocols.count > 1 && protocols[0] == "Bearer" ? protocols[1] : nil
    }
}
