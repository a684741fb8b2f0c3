import EtcdBase
import EtcdWire
import Raft
import Replica
import Testing

@Suite struct CallerTests {
    @Test func `an entry names the user who proposed it and the auth revision`() throws {
        var member = try SingleMember.start()
        member.addUsers()
        member.permit(.readwrite, "\u{1}")
        member.enableAuthentication()
        let put = Etcdserverpb.PutRequest.with { ($0.key, $0.value) = ([1], [2]) }
        member.send(.put, put, user: "alice", authRevision: 7)
        let entry = try #require(member.log.last)
        let header = try Etcdserverpb.InternalRaftRequest(decoding: entry.data.span).header
        #expect(header?.username == "alice" && header?.authRevision == 7)
        let read = member.send(.range, Etcdserverpb.RangeRequest.with { $0.key = [1] }, user: "alice", authRevision: 7)
        let found = try member.answer(read, Etcdserverpb.RangeResponse.self)?.kvs.first?.value
        #expect(found == [2])
    }

    @Test func `without a user the entry's header holds nothing but the request id`() throws {
        var member = try SingleMember.start()
        let put = Etcdserverpb.PutRequest.with { ($0.key, $0.value) = ([1], [2]) }
        member.send(.put, put)
        let data = try #require(member.log.last).data
        let id = try #require(try Etcdserverpb.InternalRaftRequest(decoding: data.span).header).id
        let expected = Etcdserverpb.InternalRaftRequest.with {
            $0.put = put
            $0.header = .with { $0.id = id }
        }
        #expect(data == expected.encoded())
    }
}
