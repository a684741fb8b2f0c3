import EtcdBase
import EtcdHTTP

/// Decides who a client is when its request has come through proxies.
struct TrustedProxies {
    struct Network {
        private let bytes: [UInt8]
        private let bits: Int

        /// `10.0.0.0/8`, `fd00::/8`, or a single address.
        init?(_ text: String) {
            let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
            guard let address = HostAddress(parts[0].utf8) else { return nil }
            bytes = address.bytes
            let written = parts[0].contains(":") ? 128 : 32
            guard let length = parts.count == 2 ? UInt8(parts[1]).map(Int.init) : written else { return nil }
            bits = length - (written - 8 * bytes.count)
            guard (0...8 * bytes.count).contains(bits) else { return nil }
        }

        func contains(_ address: HostAddress) -> Bool {
            address.bytes.count == bytes.count && (0..<bits).allSatisfy { (address.bytes[$0 / 8] ^ bytes[$0 / 8]) & (0x80 >> ($0 % 8)) == 0 }
        }
    }

    var networks: [Network] = []

    /// The rightmost address that no trusted proxy has: everything to its left is the client's own claim.
    func client(of request: HTTPRequest, peer: String) throws(MetadFailure) -> String {
        guard !networks.isEmpty else { return peer }
        var entries = request.headers.filter { $0.name == "x-forwarded-for" }.flatMap { $0.value.utf8.split(separator: UInt8(ascii: ",")) }
        guard !entries.isEmpty, var client = HostAddress(peer.utf8) else { return peer }
        while networks.contains(where: { $0.contains(client) }), let entry = entries.popLast() {
            let text = entry.filter { $0 != UInt8(ascii: " ") && $0 != UInt8(ascii: "\t") }
            guard let next = HostAddress(text) ?? HostAddress(HostAddress.host(of: text).utf8) else {
                throw MetadFailure(400, "X-Forwarded-For has \(MetadFailure.quote(text)) where the client's IP address is expected")
            }
            client = next
        }
        return client.text
    }
}
