import CEtcdNGHTTP2
import EtcdBase
import EtcdSystem
import Testing

@testable import EtcdHTTP

@Suite struct HPACKTests {
    private typealias Fields = [(String, String)]

    private static func decode(_ block: [UInt8], _ decoder: inout HPACKDecoder) throws -> [String] {
        var head = RequestHead()
        var rules = HeaderRules.request(HTTPLimits())
        try unsafe decoder.decode(block.span.bytes, into: &head, &rules)
        return head.fields.map { "\(head.text($0.name)): \(head.text($0.value))" }
    }

    private static func bytes(_ hex: String) -> [UInt8] {
        let digits = hex.utf8.map { UInt8($0 < 58 ? $0 - 48 : $0 - 87) }
        return stride(from: 0, to: digits.count, by: 2).map { digits[$0] << 4 | digits[$0 + 1] }
    }

    private static let requests = [
        [":method: GET", ":scheme: http", ":path: /", ":authority: www.example.com"],
        [":method: GET", ":scheme: http", ":path: /", ":authority: www.example.com", "cache-control: no-cache"],
        [":method: GET", ":scheme: https", ":path: /index.html", ":authority: www.example.com", "custom-key: custom-value"],
    ]
    private static let responses = [
        [":status: 302", "cache-control: private", "date: Mon, 21 Oct 2013 20:13:21 GMT", "location: https://www.example.com"],
        [":status: 307", "cache-control: private", "date: Mon, 21 Oct 2013 20:13:21 GMT", "location: https://www.example.com"],
        [
            ":status: 200", "cache-control: private", "date: Mon, 21 Oct 2013 20:13:22 GMT", "location: https://www.example.com",
            "content-encoding: gzip", "set-cookie: foo=ASDJKHQKBZXOQWEOPIUAXQWEOIU; max-age=3600; version=1",
        ],
    ]

    /// RFC 7541 appendix C.3 to C.6. For the responses, the table has 256 bytes, so that fields fall out of it.
    @Test(arguments: [
        ("828684410f7777772e6578616d706c652e636f6d 828684be58086e6f2d6361636865 828785bf400a637573746f6d2d6b65790c637573746f6d2d76616c7565", true),
        ("828684418cf1e3c2e5f23a6ba0ab90f4ff 828684be5886a8eb10649cbf 828785bf408825a849e95ba97d7f8925a849e95bb8e8b4bf", true),
        (
            "3fe1014803333032580770726976617465611d4d6f6e2c203231204f637420323031332032303a31333a323120474d546e1768747470733a2f2f7777772e6578616d70"
                + "6c652e636f6d 4803333037c1c0bf 88c1611d4d6f6e2c203231204f637420323031332032303a31333a323220474d54c05a04677a69707738666f6f3d4153444a"
                + "4b48514b425a584f5157454f50495541585157454f49553b206d61782d6167653d333630303b2076657273696f6e3d31", false
        ),
        (
            "3fe101488264025885aec3771a4b6196d07abe941054d444a8200595040b8166e082a62d1bff6e919d29ad171863c78f0b97c8e9ae82ae43d3 4883640effc1c0bf 88c16196"
                + "d07abe941054d444a8200595040b8166e084a62d1bffc05a839bd9ab77ad94e7821dd7f2e6c7b335dfdfcd5b3960d5af27087f3672c1ab270fb5291f9587316065c003"
                + "ed4ee5b1063d5007", false
        ),
    ])
    func `the examples of the RFC are understood`(blocks: String, areRequests: Bool) throws {
        var decoder = HPACKDecoder()
        for (block, expected) in zip(blocks.split(separator: " "), areRequests ? Self.requests : Self.responses) {
            #expect(try Self.decode(Self.bytes(String(block)), &decoder) == expected)
        }
    }

    @Test(arguments: [
        ("field 0", "80"), ("a field beyond the table", "be"), ("a name beyond the table", "7e0161"), ("a number without its end", "ffffff"),
        ("a number without bounds", "ffffffffffffff7f"), ("text without its end", "00056162"), ("a field without its value", "000161"),
        ("a table larger than allowed", "3fe21f"), ("another table size after a field", "8220"), ("the end of a text within it", "0084ffffffff0161"),
        ("padding of a whole byte", "00821fff0161"), ("padding of zeros", "0081180161"),
    ])
    func `a broken header block is an error`(_ what: String, hex: String) {
        var decoder = HPACKDecoder()
        #expect(throws: HTTP2Failure.self, "\(what)") { _ = try Self.decode(Self.bytes(hex), &decoder) }
    }

    /// nghttp2 chooses by itself what enters the table, and shortens text.
    @Test func `what another implementation compresses is read as it was written`() throws {
        let seed = Entropy.number()
        var random = RandomSource(seed: seed)
        var deflater: OpaquePointer?
        unsafe _ = nghttp2_hd_deflate_new(&deflater, 4096)
        defer { unsafe nghttp2_hd_deflate_del(deflater) }
        var decoder = HPACKDecoder()
        for round in 0..<2000 {
            if round % 50 == 0 { unsafe _ = nghttp2_hd_deflate_change_table_size(deflater, Int.random(in: 0...4096, using: &random)) }
            let fields = (0...Int.random(in: 0..<12, using: &random)).map { _ in
                let name = ["grpc-timeout", "content-type", "x-\(Int.random(in: 0..<99, using: &random))"].randomElement(using: &random)!
                let value = (0..<Int.random(in: 0..<40, using: &random)).map { _ in UInt8.random(in: 0x21...0x7E, using: &random) }
                return (name, round % 3 == 0 ? "same" : String(decoding: value, as: UTF8.self))
            }
            let block = unsafe Self.deflate(fields, deflater)
            let read = try Self.decode(block, &decoder)
            #expect(read == fields.map { "\($0): \($1)" }, "seed \(seed), round \(round)")
        }
    }

    private static func deflate(_ fields: Fields, _ deflater: OpaquePointer?) -> [UInt8] {
        let list = HeaderFields(fields.map { (name: $0.0, value: $0.1) })
        var block = [UInt8](repeating: 0, count: 4096)
        let count = unsafe nghttp2_hd_deflate_hd(deflater, &block, block.count, list.list.baseAddress!, list.list.count)
        return Array(block.prefix(count))
    }

    /// An empty field counts 32 bytes of the table and has no text.
    @Test func `a table of many short fields stays small`() throws {
        var table = HPACKTable()
        for count in 0..<100_000 {
            unsafe table.add(Array(String(count % 10).utf8).span.bytes, nameCount: count % 2, .other, hasLegalValue: true)
        }
        #expect(table[123] != nil && table[124] == nil, "4096 bytes hold 124 fields of 33")
    }
}
