import EtcdBase
import EtcdWire
import MVCC
import Testing

@Suite struct RequestEncodingTests {
    private static let deletion: [UInt8] = [0x0A, 1, 0x61]

    /// A transaction whose success branch has one operation with these deletions.
    private static func txn(deleting parts: [[UInt8]]) -> Bytes {
        let operation: [UInt8] = parts.flatMap { [0x1A, UInt8($0.count)] + $0 }
        return Bytes([0x12, UInt8(operation.count)] + operation)
    }

    @Test func `what the generated encoder writes needs no copy`() {
        var compare = Etcdserverpb.Compare()
        compare.key = [1]
        compare.targetUnion = .version(0)
        compare.rangeEnd = [2]
        let put = Etcdserverpb.PutRequest.with { ($0.key, $0.value, $0.lease) = ([1], [UInt8](repeating: 0, count: 300), -5) }
        var request = Etcdserverpb.TxnRequest()
        request.compare = [compare, compare]
        request.success = [.with { $0.request = .requestPut(put) }, .with { $0.request = .requestTxn(.init()) }]
        request.failure = [.with { $0.request = .requestTxn(request) }]
        let (encodedPut, encodedTxn) = (put.encoded(), request.encoded())
        let results = [RequestEncoding.isCanonical(encodedPut.span, as: .put), RequestEncoding.isCanonical(encodedTxn.span, as: .txn)]
        #expect(results == [true, true])
    }

    @Test(
        arguments: [
            [0x0A, 1, 0x61, 0x12, 0], [0x0A, 1, 0x61, 0x18, 0], [0x0A, 1, 0x62, 0x0A, 1, 0x61], [0x0A, 1, 0x61, 0x12, 1, 0x7A, 0x12, 0],
            [0x0A, 1, 0x61, 0x78, 1], [0x8A, 0, 1, 0x61], [0x0A, 0x81, 0, 0x61],
        ] as [[UInt8]])
    func `another encoding is replaced, also inside a transaction`(encoding: [UInt8]) throws {
        let cases: [(Bytes, Bytes, RequestEncoding.Message)] = [
            (Bytes(encoding), Bytes(Self.deletion), .deleteRange), (Self.txn(deleting: [encoding]), Self.txn(deleting: [Self.deletion]), .txn),
        ]
        for (given, expected, message) in cases {
            let isCanonical = RequestEncoding.isCanonical(given.span, as: message)
            let canonical = try RequestEncoding.canonical(given.span, as: message)
            #expect(!isCanonical && canonical.array == expected.array)
        }
    }

    @Test func `only the last part of an operation's request counts`() throws {
        let given = Self.txn(deleting: [[0x12, 1, 0x7A], Self.deletion])
        let isCanonical = RequestEncoding.isCanonical(given.span, as: .txn)
        let canonical = try RequestEncoding.canonical(given.span, as: .txn)
        #expect(!isCanonical && canonical.array == Self.txn(deleting: [Self.deletion]).array)
    }
}
