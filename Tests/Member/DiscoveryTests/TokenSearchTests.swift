import EtcdBase
import EtcdSystem
import MemberFlags
import TestSupport
import Testing

@testable import Joining

/// A registry in memory, in which others register while a member waits.
private final class ScriptedRegistry: FounderRegistry {
    let place = "the token"
    var list: FounderList
    var others: [FounderList.Entry] = []
    var failures: [RegistryFailure] = []
    var pauses: [Interval] = []
    /// So many waits end without a change.
    var idleWaits = 0

    init(size: Int, _ entries: FounderList.Entry...) { list = FounderList(size: size, entries: entries, index: 7) }

    func read() throws(RegistryFailure) -> FounderList {
        if !failures.isEmpty { throw failures.removeFirst() }
        return list
    }

    func register(_ entry: FounderList.Entry) throws(RegistryFailure) { list.entries.append(entry) }

    func waitForChange(after index: UInt64) throws(RegistryFailure) {
        #expect(index == 7)
        guard idleWaits == 0 else { return idleWaits -= 1 }
        guard !others.isEmpty else { throw .final("nobody else comes") }
        list.entries.append(others.removeFirst())
    }

    func pause(_ interval: Interval) { pauses.append(interval) }
    func close() {}
}

@Suite struct TokenSearchTests {
    private static let b = FounderList.Entry(id: "b", value: "b=http://b:1")
    private static let c = FounderList.Entry(id: "c", value: "c=http://c:1,c=http://c:2")

    private func search(_ registry: ScriptedRegistry, name: String = "a") throws -> Result<String, DiscoveryError> {
        var flags = EtcdConfiguration()
        (flags.name, flags.advertisePeerURLs) = (name, try TransportURL.list("http://a:1"))
        let search = TokenSearch(flags: flags, id: "a", registry: registry, logger: .silent)
        do throws(DiscoveryError) {
            return .success(try search.run().flatMap { member in member.peerURLs.map { "\(member.name)=\($0.text)" } }.joined(separator: ","))
        } catch { return .failure(error) }
    }

    private func refusal(_ registry: ScriptedRegistry, name: String = "a") throws -> String? {
        if case .failure(let error) = try search(registry, name: name) { error.description } else { nil }
    }

    private let all = "b=http://b:1,a=http://a:1,c=http://c:1,c=http://c:2"

    @Test func `a member registers, waits for the others, and takes them in the order of their coming`() throws {
        let registry = ScriptedRegistry(size: 3, Self.b)
        registry.others = [Self.c]
        #expect(try search(registry).get() == all)
    }

    @Test func `an entry of an earlier start counts again`() throws {
        let registry = ScriptedRegistry(size: 3, Self.b)
        registry.others = [Self.c]
        _ = try search(registry)
        #expect(try search(registry).get() == all && registry.list.entries.count == 3)
    }

    @Test func `failures that pass are waited for, a little longer each time`() throws {
        let registry = ScriptedRegistry(size: 1)
        registry.failures = [.passing("down"), .passing("down"), .passing("down")]
        #expect(try search(registry).get() == "a=http://a:1")
        #expect(registry.pauses.count == 3)
        for (pause, milliseconds) in zip(registry.pauses, [1000, 2000, 4000] as [Int64]) {
            #expect((Interval.milliseconds(milliseconds * 3 / 4)...Interval.milliseconds(milliseconds * 5 / 4)).contains(pause))
        }
    }

    @Test func `waits that end at once do not make a member ask at full speed`() throws {
        let registry = ScriptedRegistry(size: 3, Self.b)
        (registry.others, registry.idleWaits) = ([Self.c], 3)
        #expect(try search(registry).get() == all)
        #expect(registry.pauses == Array(repeating: .milliseconds(100), count: 4))
    }

    @Test func `whoever comes too late is told how to join`() throws {
        let registry = ScriptedRegistry(size: 2, Self.b, Self.c)
        let text = try #require(try refusal(registry))
        #expect(text.hasPrefix("discovery: cluster is full") && text.contains("etcdctl member add a --peer-urls=http://a:1"))
        #expect(registry.list.entries.count == 2)
    }

    @Test func `a name that is taken spoils nothing`() throws {
        let registry = ScriptedRegistry(size: 3, Self.b)
        #expect(try refusal(registry, name: "b")!.contains("discovery: found duplicate name \"b\""))
        #expect(registry.list.entries == [Self.b])
    }

    @Test func `an entry that is no member ends the search`() throws {
        #expect(try refusal(ScriptedRegistry(size: 3, .init(id: "z", value: "nonsense")))!.contains("discovery: invalid peer URL"))
    }
}
