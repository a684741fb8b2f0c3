import CommandLine
import EtcdBase
import EtcdWire

/// Commands that act on a member's process, which differ with what runs it.
extension Diagnosis {
    /// A member that is down tells nothing, but is likely to run as the others do. The official etcd never tells, so then the caller's place counts.
    private func manager(of member: Member) -> ProcessManager {
        member.metrics?.processManager ?? facts.members.lazy.compactMap(\.metrics?.processManager).first ?? facts.processManager
    }

    func commands(toStart member: Member) -> [String] {
        switch manager(of: member) {
        case .systemd: ["systemctl start etcd  # on \(member.label)"]
        case .container: [composeCommand("start", for: member)]
        case .kubernetes where member.listed.name.isEmpty || facts.listFailure != nil: ["kubectl get pods  # then: kubectl describe pod POD"]
        case .kubernetes: ["kubectl describe pod \(Self.word(member.label))  # or the pod that runs it"]
        case .unknown: []
        }
    }

    func command(toStop member: Member) -> String {
        let name: String = Self.word(member.label)
        return switch manager(of: member) {
        case .systemd: "systemctl stop etcd  # on \(name)"
        case .container where composeService(of: member) != nil: composeCommand("stop", for: member)
        case .container, .kubernetes, .unknown: "# stop the member \(name), and keep it from being restarted"
        }
    }

    func commands(forLogOf member: Member) -> [String] {
        switch manager(of: member) {
        case .systemd: ["journalctl -u etcd  # on \(member.label)"]
        case .container: [composeCommand("logs", for: member)]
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
    static func word(_ name: String, punctuation: String = "-_.") -> String {
        name.first != "-" && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || punctuation.contains($0)) } ? name : "NAME"
    }
}
