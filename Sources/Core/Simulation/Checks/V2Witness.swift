import EtcdBase
import EtcdWire
import StoreV2

/// Holds the answers of the v2 API to the log, as `Witness` does with those of v3. Both count positions in the same log, so that an answer of one
/// API also bounds what a later read of the other may show.
final class V2Witness {
    struct Operation: CustomStringConvertible {
        var slot: Int
        var request: Etcdserverpb.Request
        var invoked: Instant
        /// The latest position that was acknowledged before.
        var floor: Int
        var position: Int?
        var reply: V2Model.Reply?

        var description: String {
            let place = position.map { " @\($0)" } ?? ""
            let condition = request.prevExist.map { " if it exists: \($0)" } ?? (request.prevValue.isEmpty ? "" : " if it is \(request.prevValue)")
            return "[\(invoked.inSeconds)] v2 client → member \(slot)\(place): \(request.method) \(request.path) = \(request.val)\(condition)"
                + (request.quorum ? " linearizable" : "")
        }
    }

    private unowned let witness: Witness
    private(set) var model = V2Model()
    private var operations: [Operation] = []
    /// Writes by the mark that the log shows.
    private var byMark: [UInt64: Int] = [:]
    /// Which index of the store a position in the log has, as far as answers have told. Both ascend.
    private var indexes: [(position: Int, index: UInt64)] = []

    init(_ witness: Witness) { self.witness = witness }

    private func report(_ rule: Violation.Rule, _ text: String, _ now: Instant) { witness.report(Violation(rule, text, at: now)) }

    // MARK: The log

    /// An entry that is no request of the v3 API.
    func applied(_ data: Bytes, at position: Int, now: Instant) {
        guard let request = try? Etcdserverpb.Request(decoding: data.span), !request.path.hasPrefix("/0") else { return }
        let reply = model.apply(request, at: position)
        guard request.method != "SYNC" else { return }
        guard let number = byMark[request.since] else {
            return report(.durability, "entry \(position) is \(request.method) \(request.path), which no client requested", now)
        }
        if let earlier = operations[number].position {
            return report(.durability, "entry \(position) repeats entry \(earlier): \(operations[number])", now)
        }
        operations[number].position = position
        operations[number].reply = reply
        if position <= operations[number].floor {
            report(.linearizability, "its entry precedes one that was acknowledged before it was requested: \(operations[number])", now)
        }
    }

    // MARK: Clients

    /// `request.since` makes a write unique. It has no meaning there.
    func invoked(_ request: Etcdserverpb.Request, slot: Int, at now: Instant) -> Int {
        operations.append(Operation(slot: slot, request: request, invoked: now, floor: witness.acknowledged))
        if request.method != "GET" { byMark[request.since] = operations.count - 1 }
        return operations.count - 1
    }

    func answered(_ number: Int, _ bytes: [UInt8], at now: Instant) {
        let operation = operations[number]
        let head = V2Answer(decoding: Array(bytes.prefix(V2Answer.headBytes)).rawSpan)
        guard head.status != 500 else {
            // A request without a result fails in another way. No member here has a reason to refuse one.
            return report(.refusal, "\(String(decoding: bytes.dropFirst(V2Answer.headBytes), as: UTF8.self)): \(operation)", now)
        }
        let event = head.status < 300 ? Self.event(bytes) : nil
        let found = V2Model.Reply(status: head.status, value: event?.node.text, previous: event?.previous?.text)
        guard operation.request.method != "GET" else { return judgeRead(operation, found, event?.index, now) }
        guard let position = operation.position, let expected = operation.reply else {
            return report(.durability, "acknowledged, but no member has applied it: \(operation)", now)
        }
        witness.acknowledged = max(witness.acknowledged, position)
        guard found == expected else { return report(.linearizability, "\(found) should be \(expected): \(operation)", now) }
        guard let event else { return }
        if operation.request.method == "POST" { model.queued[String(decoding: event.node.key, as: UTF8.self)] = position }
        learn(event.index, of: position, now)
    }

    private static func event(_ answer: [UInt8]) -> V2Event? {
        guard var json = try? JSONReader(Array(answer.dropFirst(V2Answer.headBytes)).rawSpan) else { return nil }
        return try? V2Event(reading: &json)
    }

    /// A read may show the key as it was at any position between the last acknowledged one and the present.
    private func judgeRead(_ operation: Operation, _ found: V2Model.Reply, _ index: UInt64?, _ now: Instant) {
        let versions = [V2Model.Version(position: 0)] + (model.versions[String(operation.request.path.dropFirst(2))] ?? [])
        let floor = operation.request.quorum ? operation.floor : 0
        for (place, version) in versions.enumerated() {
            let end = place + 1 < versions.count ? versions[place + 1].position : witness.position + 1
            guard end > floor, version.value == found.value else { continue }
            if operation.request.quorum { witness.acknowledged = max(witness.acknowledged, version.position) }
            if let index { learn(index, of: version.position, now) }
            return
        }
        report(.linearizability, "\(found) was not there since position \(floor): \(operation)", now)
    }

    /// The order of the log is that of the indexes, and all members count alike.
    private func learn(_ index: UInt64, of position: Int, _ now: Instant) {
        let next = indexes.firstIndex { $0.position >= position } ?? indexes.count
        let isKnown = next < indexes.count && indexes[next].position == position
        let isInOrder = isKnown ? indexes[next].index == index : next == indexes.count || indexes[next].index > index
        guard isInOrder, next == 0 || indexes[next - 1].index < index else {
            let near = indexes[max(0, next - 1)..<min(indexes.count, next + 1)]
            return report(.state, "entry \(position) has the index \(index) in the v2 store, which contradicts \(near)", now)
        }
        if !isKnown { indexes.insert((position, index), at: next) }
    }

    // MARK: Watches

    /// A watcher of `/v` gets an event. `last` is the place in `model.changes` of the one before; nil: unknown. Returns the event's place.
    func told(_ bytes: [UInt8], after last: Int?, slot: Int, at now: Instant) -> (place: Int?, index: UInt64)? {
        guard var json = try? JSONReader(bytes.rawSpan), let event = try? V2Event(reading: &json) else {
            report(.watch, "member \(slot) sends what is no event: \(String(decoding: bytes, as: UTF8.self))", now)
            return nil
        }
        let change = V2Model.Change(action: event.action, key: String(decoding: event.node.key, as: UTF8.self), value: event.node.text)
        guard let last else {
            // Where a watch begins is known by the index of a write that was answered.
            let position = indexes.last { $0.index == event.index }?.position
            return (model.changes.firstIndex { $0.position == position }, event.index)
        }
        let next = last + 1
        guard next < model.changes.count, model.changes[next].change == change else {
            let expected = next < model.changes.count ? "\(model.changes[next])" : "nothing"
            report(.watch, "member \(slot) tells \(change) with index \(event.index), and \(expected) comes after \(model.changes[last])", now)
            return nil
        }
        return (next, event.index)
    }

    // MARK: The end

    /// How a member's listing of all keys differs from what the log says; nil if it does not.
    func difference(_ answer: [UInt8], slot: Int, at now: Instant) -> String? {
        var pending = Self.event(answer).map { [$0.node] } ?? []
        var files: [String: V2Node] = [:]
        while let node = pending.popLast() {
            pending += node.nodes
            if !node.isDirectory { files[String(decoding: node.key, as: UTF8.self)] = node }
        }
        let queue = files.filter { $0.key.hasPrefix("/q/") }.sorted { $0.key < $1.key }.map { $0.value.text ?? "" }
        guard queue == model.queue.map(\.value) else { return "the keys under /q are \(queue), and should be \(model.queue.map(\.value))" }
        let plain = files.filter { !$0.key.hasPrefix("/q/") }
        let expected = model.files
        guard plain.compactMapValues(\.text) == expected.compactMapValues(\.value) else {
            return "the keys are \(plain.compactMapValues(\.text)), and should be \(expected.compactMapValues(\.value))"
        }
        for (key, node) in plain { if let version = expected[key] { learn(node.modifiedIndex, of: version.position, now) } }
        return nil
    }
}

extension V2Node {
    fileprivate var text: String? { value.map { String(decoding: $0, as: UTF8.self) } }
}
