import Doctor
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// The answer to `GET timeline`. Each member decides whether the caller sees the details, and a caller that is not admitted sees no names.
extension ClusterObserver {
    func timeline(as caller: Caller, _ done: @escaping ClusterDesk.Done) {
        var members: [Etcdserverpb.Member] = knownMembers
        if !caller.isAdmitted { members = members.map { member in .with { $0.id = member.id } } }
        var (told, missing, open) = ([MemberTimeline](), [UInt64: String](), 0)
        for member in members {
            guard let address = route(to: member.id) else {
                missing[member.id] = caller.isAdmitted ? silence(of: member) : nil
                continue
            }
            open += 1
            readPage(ClusterTimeline.path, at: address, as: caller) { [self] result in
                open -= 1
                switch ClusterTimeline.answer(result) {
                // Details may have keys outside a proxy's namespace.
                case .success(let one):
                    told.append(.init(member: one.member, isPartial: one.isPartial || !settings.namespace.isEmpty, events: one.events))
                case .failure(let absence): missing[member.id] = caller.isAdmitted ? absence.reason : nil
                }
            }
        }
        wait(for: { open == 0 }) {
            let timeline = ClusterTimeline(told, members: members, missing: missing)
            done(JSONWriter.answer { timeline.writeFields(&$0) })
        }
    }
}
