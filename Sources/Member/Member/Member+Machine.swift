import EtcdBase
import EtcdSystem
import EtcdWire
import MemberData
import MemberFlags
import Membership
import Replica
import Service

/// What a member does for `etcd-admin` with one member on each machine.
extension Member {
    /// `systemctl start` must return, because the operator has yet to run `join` on the other machines.
    func endStartBeforeQuorum() {
        service.tell(.awaitsOthers)
        beginSignsOfLife()
    }

    /// Nil if the user manages the member's settings.
    @_optimize(none)
    func startAgent(_ found: Bootstrapped, _ status: SharedStatus) throws(StartError) -> MachineAgent? {
        let members: @Sendable () -> [Etcdserverpb.Member] = { status.value.members.map(\.message) }
        let agent: MachineAgent? = flags.credentials.map { MachineAgent($0, found, security, logger: logger, members: members) }
        metrics.registry.collected("etcd_swift_restore_awaited", help: "1 for each member that has not joined this restored cluster yet.", .gauge) {
            [cluster = found.clusterID] lines in
            for member in members() where RestoredIdentity.isAwaited(member, in: cluster) {
                lines.add(MetricsRegistry.text([("Remote", MemberID(member.id).hex), ("name", member.name)]), 1.0)
            }
        }
        metrics.registry.sampled("etcd_swift_awaits_promotion", help: "1 while this member is a learner that will promote itself, 0 otherwise.") {
            agent?.wantsVote == true ? 1 : 0
        }
        guard let agent else { return nil }
        do throws(SystemError) { try Thread.start(name: "machine") { agent.run() }.detach() } catch { throw StartError("\(error)") }
        return agent
    }
}
