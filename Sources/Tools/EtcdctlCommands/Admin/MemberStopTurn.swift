import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import KeyTools
import Synchronization

/// Lets one command at a time stop or remove a member, on whichever machine it runs. Each checks that the others are a majority, and two at once
/// would both be right.
///
/// The lock is a lease with a fixed ID, so it changes no key and no revision. It ends by itself if the command dies.
final class MemberStopTurn: Sendable {
    /// "etcd-adm" in ASCII.
    private static let lease: Int64 = 0x6574_6364_2d61_646d
    private static let seconds: Int64 = 10

    private let configuration: ClientConfiguration
    private let isHeld: Atomic<Bool> = .init(false)

    /// Waits for the turn.
    init(_ admin: AdminContext) throws(ExitError) {
        configuration = try admin.command.client().configuration
        let limit: Instant = Clock.now + admin.wait
        var hasTold: Bool = false
        while let refusal = try admin.patiently("ask for the members", Self.grant) {
            // A cluster without space grants no lease, and must still be repaired.
            guard refusal.known == .leaseExist else { return }
            guard Clock.now < limit else {
                throw .refusal("another etcd-admin command is stopping or removing a member. Try again when it has ended")
            }
            if !exchange(&hasTold, with: true) { Terminal.error("waiting for another etcd-admin command that stops or removes a member\n") }
            Waker().park(until: Clock.now + .milliseconds(250))
        }
        isHeld.store(true, ordering: .relaxed)
        do throws(SystemError) { try Thread.start(name: "turn") { [self] in keepAlive() }.detach() } catch {
            throw ExitError(ExitError.Status.error, "\(error)")
        }
    }

    /// Returns the cluster's refusal, if there is one.
    private static func grant(_ client: BlockingClient) throws(ClientError) -> ClientError? {
        do throws(ClientError) { _ = try client.leaseGrant(seconds, lease) } catch {
            guard !error.passes else { throw error }
            return error
        }
        return nil
    }

    private func call(_ body: (BlockingClient) throws -> Void) {
        guard let client = try? BlockingClient(configuration) else { return }
        client.timeout = 2
        try? body(client)
        client.close()
    }

    private func keepAlive() {
        while true {
            Waker().park(until: Clock.now + .seconds(2))
            guard isHeld.load(ordering: .relaxed) else { return }
            call { _ = try $0.keepAliveOnce(Self.lease) }
        }
    }

    func end() { if isHeld.exchange(false, ordering: .relaxed) { call { try $0.revokeLease(Self.lease) } } }
}
