import APIV2
import EtcdBase
import EtcdWire
import StoreV2
import Testing
@testable import EtcdHTTP

func request(_ method: String, _ target: String, _ form: String = "", type: String = "application/x-www-form-urlencoded") -> HTTPRequest {
    HTTPRequest(
        method: method, target: target, headers: form.isEmpty ? [] : [("content-type", type)], body: Bytes(form), isHTTP2: false, host: "member",
        token: Bytes())
}

/// What becomes of a request under /v2/keys (v2.md §1).
@Suite struct KeysRequestTests {
    private func read(_ request: HTTPRequest, now: Int64 = 1_000) throws -> KeysRequest {
        let path = try RequestPath(request.target)
        return try KeysRequest(request, key: #require(path.remainder(after: "/v2/keys")), now: now)
    }

    private func error(_ request: HTTPRequest) -> V2Error? {
        do { _ = try read(request) } catch let error as V2Error { return error } catch {}
        return nil
    }

    @Test func `every parameter has its place in the message`() throws {
        let put = try read(request("PUT", "/v2/keys/a/b/?dir=0&prevIndex=7", "value=x%20y+z&prevExist=TRUE&ttl=5&prevValue=old&noValueOnSuccess=t"))
        #expect(put.omitsNodes)
        #expect(
            put.message
                == .with {
                    ($0.method, $0.path, $0.val) = ("PUT", "/1/a/b", "x y z")
                    ($0.prevExist, $0.prevIndex, $0.prevValue, $0.expiration) = (true, 7, "old", 5_000_001_000)
                })
        let get = try read(request("GET", "/v2/keys?wait=true&waitIndex=9&recursive=1&stream=T&sorted=t&quorum=True"))
        #expect(
            get.message
                == .with {
                    ($0.method, $0.path, $0.since) = ("GET", "/1", 9)
                    ($0.wait, $0.recursive, $0.stream, $0.sorted, $0.quorum) = (true, true, true, true, true)
                })
    }

    @Test func `the form counts before the query, and the first of two`() throws {
        #expect(try read(request("PUT", "/v2/keys/a?value=query", "value=form&value=second")).message.val == "form")
        #expect(
            try read(request("PUT", "/v2/keys/a?value=query", "ttl=")).message == .with { ($0.method, $0.path, $0.val) = ("PUT", "/1/a", "query") })
        #expect(try read(request("DELETE", "/v2/keys/a", "recursive=true")).message.recursive == false)
    }

    /// Each request has the fault named here and the one of the next row.
    @Test func `the first fault answers, in etcd's order`() {
        let faults: [(String, V2Error.Code, String)] = [
            ("prevIndex=x", .indexNotANumber, "invalid value for \"prevIndex\""),
            ("waitIndex=-1", .indexNotANumber, "invalid value for \"waitIndex\""),
            ("recursive=yes", .invalidField, "invalid value for \"recursive\""), ("sorted=", .invalidField, "invalid value for \"sorted\""),
            ("wait=2", .invalidField, "invalid value for \"wait\""), ("dir=x", .invalidField, "invalid value for \"dir\""),
            ("quorum=x", .invalidField, "invalid value for \"quorum\""), ("stream=x", .invalidField, "invalid value for \"stream\""),
            ("prevValue=", .previousValueRequired, "\"prevValue\" cannot be empty"),
            ("noValueOnSuccess=x", .invalidField, "invalid value for \"noValueOnSuccess\""), ("ttl=-1", .ttlNotANumber, "invalid value for \"ttl\""),
            ("prevExist=x", .invalidField, "invalid value for prevExist"), ("refresh=x", .invalidField, "invalid value for refresh"),
        ]
        for (index, fault) in faults.enumerated() {
            let next = index + 1 < faults.count ? "&" + faults[index + 1].0 : ""
            #expect(error(request("PUT", "/v2/keys/a", fault.0 + next)) == V2Error(fault.1, fault.2), "\(fault.0)")
        }
        #expect(error(request("PUT", "/v2/keys/a?wait=true&prevValue="))?.cause == "\"wait\" can only be used with GET requests")
        #expect(error(request("PUT", "/v2/keys/a", "refresh=true&value=x&ttl=1"))?.code == .refreshHasValue)
        #expect(error(request("PUT", "/v2/keys/a", "refresh=true&value="))?.code == .refreshNeedsTTL)
        #expect(error(request("GET", "/v2/keys/a?x=%zz"))?.cause == "invalid URL escape \"%zz\"")
        #expect(error(request("PUT", "/v2/keys/a", "a;b"))?.code == .invalidForm)
    }

    @Test(arguments: ["text/plain", "multipart/form-data; boundary=x", "application/json"])
    func `a body that is no form is refused, where etcd stores an empty value`(type: String) {
        #expect(error(request("PUT", "/v2/keys/a", "value=x", type: type))?.code == .invalidForm)
        #expect(error(request("GET", "/v2/keys/a", "value=x", type: type)) == nil)
    }

    @Test func `a time to live beyond all clocks ends at the last time there is, where etcd keeps the key for ever`() throws {
        for ttl in ["99999999999", "18446744073709551615"] {
            #expect(WallTime.shortest(try read(request("PUT", "/v2/keys/a", "ttl=\(ttl)")).message.expiration) == "2261-12-31T23:59:59Z")
        }
        #expect(try read(request("PUT", "/v2/keys/a", "ttl=0")).message.expiration == 1_000)
    }

    @Test func `paths are decoded, and those that are not clean lead to the clean one`() throws {
        #expect(try read(request("GET", "/v2/keys/a%2Fb%20c+d%C3%BC/")).message.path == "/1/a/b c+dü")
        for (target, location) in [
            ("/v2/keys//a", "/v2/keys/a"), ("/v2/keys/a/../b/?x=//&y", "/v2/keys/b/?x=//&y"), ("/v2/keys/./%25//", "/v2/keys/%25/"),
            ("/v2/keys/../../..", "/"),
        ] {
            do {
                _ = try RequestPath(target)
                Issue.record("\(target) is not clean")
            } catch {
                #expect(error.answer.status == 301)
                #expect(error.answer.headers.contains { $0 == ("Location", location) }, "\(target)")
            }
        }
        for target in ["/v2/keys/%", "/v2/keys/%f", "/v2/keys/%FF"] {
            do {
                _ = try RequestPath(target)
                Issue.record("\(target) is no text")
            } catch {
                #expect(error.answer.status == 400)
            }
        }
        #expect(try RequestPath("/v2/keysfoo").remainder(after: "/v2/keys") == nil)
    }

    /// To a String, a slash and the accent after it are one character. So a path could once lead to the users' hashes.
    @Test(arguments: ["/v2/keys/../%CC%81m%D8%80/../2/users/root", "/v2/keys/%CC%81/../../2/users/root", "/v2/keys/a/%CC%81/../../../2"])
    func `no path leads out of the keys`(target: String) {
        do {
            let found = try read(request("GET", target))
            #expect(V2Path(found.message.path).isInside(V2Path("/1")), "\(found.message.path)")
        } catch {}
    }

    @Test func `a request has a bounded number of parameters`() {
        #expect(error(request("PUT", "/v2/keys/a", String(repeating: "a&", count: 100_000)))?.code == .invalidForm)
    }

    @Test func `answers have etcd's headers, and writes leave out their nodes when asked`() {
        var bytes = ByteBuffer()
        V2Answer(status: 201, action: .set, etcdIndex: 4, raftIndex: 5, raftTerm: 6).encode(into: &bytes)
        bytes.append("{\"action\":\"set\",\"node\":{}}\n")
        let answer = Bytes(copying: bytes.span)
        let whole = KeysReply.make(answer, omitsNodes: false)
        #expect(whole.status == 201)
        #expect(whole.body.string == "{\"action\":\"set\",\"node\":{}}\n")
        #expect(
            whole.headers.map { "\($0.0): \($0.1)" } == ["Content-Type: application/json", "X-Etcd-Index: 4", "X-Raft-Index: 5", "X-Raft-Term: 6"])
        #expect(KeysReply.make(answer, omitsNodes: true).body.string == "{\"action\":\"set\"}\n")
        #expect(
            V2Error(.invalidForm, "x").answer.body.string == "{\"errorCode\":210,\"message\":\"Invalid POST form\",\"cause\":\"x\",\"index\":0}\n")
    }
}
