import CommandLine
import EtcdBase
import EtcdWire

/// Advice for members that run in containers. In a container of our Compose files, every command is one to type on the host.
extension Diagnosis {
    /// The name of the member's service in the example files that run one member on each machine.
    private static let singleService: String = "etcd"

    private var isOfRepository: Bool { facts.compose?.isOfRepository == true }

    /// Nil if the service is not known: a member that has never started has no name, and without a member list all are known only by their IDs.
    func composeService(of member: Member) -> String? {
        guard facts.listFailure == nil else { return nil }
        let name: String = member.listed.name
        let host: String = member.listed.peerURLs.first.flatMap { try? TransportURL($0).host } ?? ""
        let isHostAService: Bool = !host.isEmpty && host != "localhost" && Self.word(host, punctuation: "-_") == host
        guard !name.isEmpty else { return isHostAService ? host : nil }
        let isAloneOnMachine: Bool = facts.compose?.command != nil && !isOfRepository && name != host
        return isAloneOnMachine ? Self.singleService : Self.word(name)
    }

    /// Without a known service, the command acts on the whole project.
    func composeCommand(_ verb: String, for member: Member) -> String {
        let service: String? = composeService(of: member)
        let arguments: String = [verb, service].compactMap { $0 }.joined(separator: " ")
        guard let compose = facts.compose?.command else { return "docker compose \(arguments)  # without Compose: docker \(verb) CONTAINER" }
        let machine: String = service == Self.singleService ? "  # on \(Self.word(member.label))" : ""
        return "\(compose) \(arguments)\(machine)"
    }

    /// Runs the finding's tools in a member's container, where they reach all members, and adds what differs with Compose.
    func adaptedToCompose(_ finding: Finding) -> Finding {
        var adapted: Finding = finding
        // Members whose services are not known share one command.
        adapted.commands = finding.commands.enumerated().filter { $0 == 0 || finding.commands[$0 - 1] != $1 }.map(\.element)
        guard let compose = facts.compose?.command else { return adapted }
        adapted.commands = adapted.commands.map { onHost($0, compose: compose) } + replacements(for: finding)
        let isShortOfSpace: Bool = finding.name == .noSpace || finding.name == .lowSpace
        let settings: String = isOfRepository ? "compose/.env" : "the members' environment"
        if isShortOfSpace { adapted.cure += " With Compose, set the quota as ETCD_QUOTA_BACKEND_BYTES in \(settings), and run up again." }
        return adapted
    }

    /// The service in which the caller runs, as far as its variables show it.
    private var ownService: String {
        guard let name = facts.compose?.ofMember["ETCD_NAME"] else { return "etcd0" }
        return isOfRepository ? Self.word(name) : Self.singleService
    }

    private func onHost(_ command: String, compose: String) -> String {
        if command.hasPrefix("#"), case let parts = command.split(separator: ": ", maxSplits: 1), parts.count == 2 {
            return "\(parts[0]): \(onHost(String(parts[1]), compose: compose))"
        }
        // A file that a member's container writes would stay in that container.
        if command == Self.savingHistory { return "\(compose) run --rm etcd-admin save \(Self.historyFile)" }
        let service: String = answering.lazy.compactMap(composeService).first ?? ownService
        let words: [Substring] = command.split(separator: " ", maxSplits: 1)
        guard words.count == 2 else { return command }
        // The service `etcdctl` of sites.yml writes the command's file to the host.
        let writesFile: Bool = words[1].hasPrefix("site rejoin") && isOfRepository
        if writesFile { return "\(compose) run --rm \(command)" }
        if words[0].hasPrefix("ETCDCTL_ENDPOINTS=") { return "\(compose) exec --env \(words[0]) \(service) \(words[1])" }
        let isTool: Bool = words[0] == "etcdctl" || words[0] == "etcdutl"
        return isTool ? "\(compose) exec \(service) \(command)" : command
    }

    /// Comments, so that pasting all commands of a finding replaces no member.
    private func replacements(for finding: Finding) -> [String] {
        let mayNeedReplacement: [Finding.Name] = [.memberDown, .noTolerance, .memberCutOff, .hashesDiffer, .fenced]
        let lacksQuorum: Bool = finding.name == .noQuorum
        guard let admin = facts.compose?.adminCommand, mayNeedReplacement.contains(finding.name) || lacksQuorum else { return [] }
        let started: [Member] = facts.members.filter { finding.members.contains($0.id) && !$0.listed.name.isEmpty }
        return started.compactMap { member in
            guard let service = composeService(of: member) else { return nil }
            let name: String = Self.word(member.listed.name)
            let isOnOwnMachine: Bool = service == Self.singleService && name != service
            guard !lacksQuorum else { return nil }
            return "# To replace the member's data\(isOnOwnMachine ? ", on \(name)" : ""): \(admin) restore-member \(name)"
        }
    }
}
