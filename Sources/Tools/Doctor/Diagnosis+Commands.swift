import CommandLine
import EtcdBase

/// Commands that act on a member's process, which differ with what runs it.
extension Diagnosis {
    /// A member that is down tells nothing, but is likely to run as the others do. The official etcd never tells, so then the caller's place counts.
    private func manager(of member: Member) -> ProcessManager {
        member.metrics?.processManager ?? facts.members.lazy.compactMap(\.metrics?.processManager).first ?? facts.processManager
    }

    func commands(toStart member: Member) -> [String] {
        switch manager(of: member) {
        case .systemd: ["systemctl start etcd  # on \(member.label)"]
        case .container: ["docker compose start \(Self.word(member.label))  # without Compose: docker start CONTAINER"]
        case .kubernetes: ["kubectl describe pod \(Self.word(member.label))  # or the pod that runs it"]
        case .unknown: []
        }
    }

    func commands(forLogOf member: Member) -> [String] {
        switch manager(of: member) {
        case .systemd: ["journalctl -u etcd  # on \(member.label)"]
        case .container: ["docker compose logs \(Self.word(member.label))  # without Compose: docker logs CONTAINER"]
        case .kubernetes: ["kubectl logs \(Self.word(member.label))  # or the pod that runs it"]
        case .unknown: []
        }
    }

    /// A container has the clock of its host.
    func commands(toSetClockOf member: Member) -> [String] {
        let isContained: Bool = [.container, .kubernetes].contains(manager(of: member))
        return ["timedatectl set-ntp true  # on \(isContained ? "the host of " : "")\(member.label)"]
    }

    /// A member chooses its own name, which must not become a command when it is pasted.
    private static func word(_ name: String) -> String {
        name.first != "-" && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) } ? name : "NAME"
    }
}
