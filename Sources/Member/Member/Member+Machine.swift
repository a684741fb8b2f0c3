import EtcdBase
import EtcdSystem
import EtcdWire
import Joining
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
    func startAgent(_ found: Bootstrapped, _ status: SharedStatus, _ peers: PeerThread, _ clients: ClientLoop) throws(StartError) -> MachineAgent? {
        let members: @Sendable () -> [Etcdserverpb.Member] = { status.value.members.map(\.message) }
        let membership = flags.credentials.map {
            MachineMembership($0, id: found.memberID, peerURLs: flags.advertisePeerURLs, dialer: security.dialer, logger: logger, members: members)
        }
        metrics.registry.collected("etcd_swift_restore_awaited", help: "1 for each member that has not joined this restored cluster yet.", .gauge) {
            [cluster = found.clusterID] lines in
            for member in members() where RestoredIdentity.isAwaited(member, in: cluster) {
                lines.add(MetricsRegistry.text([("Remote", MemberID(member.id).hex), ("name", member.name)]), 1.0)
            }
        }
        metrics.registry.sampled("etcd_swift_awaits_promotion", help: "1 while this member is a learner that will promote itself, 0 otherwise.") {
            membership?.wantsVote == true ? 1 : 0
        }
        let help = "1 while a learner that has caught up waits for its promotion. The labels say for whom."
        metrics.registry.collected("etcd_swift_promotion_waits", help: help, .gauge) { lines in
            if let wait = membership?.promotionWait { lines.add(MetricsRegistry.text(wait.labels), 1.0) }
        }
        guard let membership else { return nil }
        metrics.registry.collected("etcd_swift_moves", help: "1 for each address from etcd-admin move that the cluster has not stored yet.", .gauge) {
            lines in
            for (name, address) in membership.credentials.moves { lines.add(MetricsRegistry.text([("name", name), ("address", address)]), 1.0) }
        }
        let requests = MachineAgent.Requests(
            serve: { [commands = clients.commands] in commands.post($0) }, redirect: { [work = peers.work] in work.post(.moves($0)) },
            restart: { [control] in control.post(.rejoins) })
        let agent = MachineAgent(membership, flags, cluster: found.clusterID, security, metrics.registry, requests)
        do throws(SystemError) {
            try Thread.start(name: "machine") { agent.run() }.detach()
            try Thread.start(name: "membership") { membership.run() }.detach()
        } catch { throw StartError("\(error)") }
        return agent
    }
}
