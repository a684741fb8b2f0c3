import EtcdBase

/// The events of the simulation in the order of virtual time. Events for the same instant come out in the order in which they
/// were added, so that a run can be repeated.
///
/// A binary heap of small plain nodes. What an event carries is stored separately, in reused slots, so that moving a node changes
/// no reference count.
struct EventQueue {
    /// What happens at an event.
    enum Kind: UInt8 {
        /// A member's replica processes its inbox, and its effects are carried out.
        case turn
        /// A member's replica has requested to be called at this time.
        case wake
        /// The log thread of a member continues.
        case log
        /// The background thread of a member continues.
        case background
        /// A message reaches a member.
        case deliver
        /// Anything else: a client, a fault, a checker.
        case action
    }

    struct Event {
        var time: Int64
        var sequence: UInt64
        /// The number of the member's process; events of an earlier process are ignored.
        var epoch: UInt32
        /// The slot of what the event carries; `noSlot` if it carries nothing.
        var slot: UInt32
        var node: UInt16
        var kind: Kind

        fileprivate func isBefore(_ other: Event) -> Bool {
            time != other.time ? time < other.time : sequence < other.sequence
        }
    }

    private var heap: [Event] = []
    private var sequence: UInt64 = 0
    private var deliveries: [Delivery?] = []
    private var freeDeliveries: [UInt32] = []
    private var actions: [(() -> Void)?] = []
    private var freeActions: [UInt32] = []
    static let noSlot = UInt32.max

    mutating func push(_ kind: Kind, at time: Instant, node: Int, epoch: UInt32) {
        push(Event(time: time.nanoseconds, sequence: sequence, epoch: epoch, slot: Self.noSlot, node: UInt16(node), kind: kind))
    }

    mutating func push(_ delivery: Delivery, at time: Instant, node: Int, epoch: UInt32) {
        let slot: UInt32
        if let free = freeDeliveries.popLast() {
            slot = free
            deliveries[Int(free)] = delivery
        } else {
            slot = UInt32(deliveries.count)
            deliveries.append(delivery)
        }
        push(Event(time: time.nanoseconds, sequence: sequence, epoch: epoch, slot: slot, node: UInt16(node), kind: .deliver))
    }

    mutating func push(at time: Instant, _ action: @escaping () -> Void) {
        let slot: UInt32
        if let free = freeActions.popLast() {
            slot = free
            actions[Int(free)] = action
        } else {
            slot = UInt32(actions.count)
            actions.append(action)
        }
        push(Event(time: time.nanoseconds, sequence: sequence, epoch: 0, slot: slot, node: 0, kind: .action))
    }

    private mutating func push(_ event: Event) {
        sequence += 1
        heap.append(event)
        var place = heap.count - 1
        while place > 0 {
            let parent = (place - 1) / 2
            guard event.isBefore(heap[parent]) else { break }
            heap[place] = heap[parent]
            place = parent
        }
        heap[place] = event
    }

    mutating func pop() -> Event? {
        guard let first = heap.first, let last = heap.popLast() else { return nil }
        guard !heap.isEmpty else { return first }
        var place = 0
        while true {
            var least = 2 * place + 1
            guard least < heap.count else { break }
            if least + 1 < heap.count, heap[least + 1].isBefore(heap[least]) { least += 1 }
            guard heap[least].isBefore(last) else { break }
            heap[place] = heap[least]
            place = least
        }
        heap[place] = last
        return first
    }

    mutating func takeDelivery(_ event: Event) -> Delivery {
        let index = Int(event.slot)
        guard let delivery = deliveries[index].take() else { preconditionFailure("delivered twice") }
        freeDeliveries.append(event.slot)
        return delivery
    }

    mutating func takeAction(_ event: Event) -> () -> Void {
        guard let action = actions[Int(event.slot)].take() else { preconditionFailure("acted twice") }
        freeActions.append(event.slot)
        return action
    }
}
