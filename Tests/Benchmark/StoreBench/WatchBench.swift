import EtcdBase
import EtcdWire
import MVCC
import Storage

/// How long it takes to publish a put. The goals are 20 ns without watchers, and 300 ns with 10,000 watchers of other keys. Run: store-bench watch
@MainActor func measureWatchers() throws {
    let pods = ("/registry/pods/", "/registry/pods0")
    try measurePublishing("no watchers", [])
    try measurePublishing("10,000 other keys", (0..<10_000).map { ("/registry/configmaps/ns-\($0 % 100)/map-\($0)", "") })
    try measurePublishing("10,000 other ranges", (0..<10_000).map { ("/registry/secrets/ns-\($0)/", "/registry/secrets/ns-\($0)0") })
    try measurePublishing("1 watcher", [pods])
    try measurePublishing("1,000 watchers", Array(repeating: pods, count: 1000))
}

@MainActor private func measurePublishing(_ name: String, _ ranges: [(start: String, end: String)]) throws {
    var store = try Store(backend: Backend.inMemory())
    let stamp = ResponseStamp(clusterID: ClusterID(11), memberID: MemberID(22), raftTerm: Term(3))
    var hub = WatchHub(revision: 1, stamp: stamp, limits: WatchLimits(), seed: 1)
    var changes = ChangeSet()
    var outputs = WatchOutputs()
    for (stream, range) in ranges.enumerated() {
        var request = Etcdserverpb.WatchCreateRequest()
        (request.key, request.rangeEnd) = (Array(range.start.utf8), Array(range.end.utf8))
        hub.create(WatchStreamID(loop: 0, rawValue: UInt64(stream)), request, store: store, now: Instant(nanoseconds: 0), into: &outputs)
    }
    let (rounds, batch) = (20, 100)
    var (seconds, responses) = (0.0, 0)
    for round in 0..<rounds {
        changes.removeAll()
        outputs.removeAll()
        let puts = encode((0..<batch).map { Bytes(Array("/registry/pods/ns-\($0)/pod-\(round)".utf8)) }, value: 5)
        var answers = ByteBuffer()
        for range in puts.ranges {
            let view = try Etcdserverpb.PutRequest.View(decoding: puts.message.span, range)
            try store.put(view, in: puts.message.span, stamp: nil, leaseExists: { _ in true }, changes: &changes, into: &answers)
        }
        let start = now()
        hub.publish(changes, store: store, into: &outputs)
        seconds += now() - start
        responses += outputs.items.count
    }
    let count = Double(rounds * batch)
    print("\(name): \((seconds / count * 1e9).rounded()) ns per put, \(Double(responses) / count) responses per put")
}
