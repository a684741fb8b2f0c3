import EtcdBase
import EtcdSystem
import EtcdWire
import Replica
import TestSupport
import Testing

@testable import Member

@Suite struct AuditLogTests {
    private func line(_ method: RequestMethod, _ request: some WireMessage, code: Int = 0) -> String {
        var out = ByteBuffer()
        let record = AuditRecord(method: method, user: Bytes("alice"), address: Bytes("10.0.0.1:5"), request: request.encoded(), code: code)
        AuditLine.append(record, microseconds: 0, to: &out)
        return String(decoding: out.span.array, as: UTF8.self)
    }

    private static let start = #"{"ts":"1970-01-01T00:00:00.000000Z","remote":"10.0.0.1:5","user":"alice","call":"#

    @Test func `a put is recorded with its key and without its value`() {
        let put = Etcdserverpb.PutRequest.with { ($0.key, $0.value, $0.lease) = (Array("a".utf8), Array("secret".utf8), 7) }
        #expect(line(.put, put) == Self.start + #""Put","keys":[{"use":"write","key":"a"}],"lease":7,"outcome":"OK"}"# + "\n")
        let refused = line(.put, put, code: 7)
        #expect(refused.hasSuffix(#""outcome":"PermissionDenied"}"# + "\n"))
    }

    @Test func `all keys of nested transactions are recorded, and bytes that are no text in base64`() {
        let put = Etcdserverpb.RequestOp.with { $0.request = .requestPut(.with { ($0.key, $0.value) = ([0xFF, 1], Array("secret".utf8)) }) }
        let inner = Etcdserverpb.TxnRequest.with { $0.failure = [put] }
        let txn = Etcdserverpb.TxnRequest.with {
            $0.compare = [.with { $0.key = Array("c".utf8) }]
            $0.success = [
                .with { $0.request = .requestRange(.with { ($0.key, $0.rangeEnd) = (Array("r".utf8), Array("s".utf8)) }) },
                .with { $0.request = .requestTxn(inner) },
            ]
        }
        let text = line(.txn, txn)
        #expect(text.contains(#"{"use":"compare","key":"c"}"#))
        #expect(text.contains(#"{"use":"read","key":"r","range_end":"s"}"#))
        #expect(text.contains(#"{"use":"write","key_base64":"/wE="}"#))
        #expect(!text.contains("secret"))
    }

    @Test func `passwords are not recorded, and the user whom a call is about is`() {
        let calls: [(RequestMethod, String)] = [
            (.userAdd, line(.userAdd, Etcdserverpb.AuthUserAddRequest.with { ($0.name, $0.password) = ("bob", "secret") })),
            (.authenticate, line(.authenticate, Etcdserverpb.AuthenticateRequest.with { ($0.name, $0.password) = ("bob", "secret") })),
            (
                .userChangePassword,
                line(.userChangePassword, Etcdserverpb.AuthUserChangePasswordRequest.with { ($0.name, $0.password) = ("bob", "secret") })
            ),
        ]
        for (method, text) in calls { #expect(text.contains(#""target_user":"bob""#) && !text.contains("secret"), "\(method)") }
    }

    @Test func `a message that cannot be decoded leaves one valid line`() {
        var out = ByteBuffer()
        AuditLine.append(
            AuditRecord(method: .put, user: Bytes(), address: Bytes("a"), request: Bytes([0xFF, 0xFF]), code: 13), microseconds: 0, to: &out)
        #expect(
            String(decoding: out.span.array, as: UTF8.self)
                == #"{"ts":"1970-01-01T00:00:00.000000Z","remote":"a","call":"Put","malformed":true,"outcome":"Internal"}"# + "\n")
    }
}
