import Doctor
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import KeyTools
import TextFormats

/// Finds out whether the members will enforce a quota that was just stored. It asks each at its own client URLs.
enum QuotaEnforcement {
    private typealias Answer = (isOurs: Bool, address: SurveyAddress)

    /// For the members' answers, unless `--command-timeout` is given.
    private static let usualPatience = Interval.seconds(2)
    private static let namespaceHint = "a quota that is set through a proxy with --namespace has no effect"

    /// What the operator should be told. `key`: of the quota.
    static func doubts(about key: [UInt8], _ context: CommandContext, _ client: BlockingClient) -> [String] {
        let effect = "writes through members that run upstream etcd are counted, but never refused"
        guard let list = try? client.memberList(linearizable: false) else { return ["the members cannot be listed; \(effect)"] }
        // A proxy with --advertise-client-url lists itself, without a header.
        guard list.header != nil else { return ["the members behind this proxy cannot be asked; \(effect), and \(namespaceHint)"] }
        let members = list.members
        let patience: Interval =
            context.hasOwnTimeout ? context.invocation.duration("command-timeout") : usualPatience + client.channel.connectAllowance
        let answers = ask(members, MemberSurvey(client, .init(timeout: patience)), mayBeSlow: client.channel.allowance > .zero)
        func names(_ members: [Etcdserverpb.Member]) -> String {
            members.map { $0.name.isEmpty ? GoText.hex($0.id) : GoText.quote($0.name) }.joined(separator: ", ")
        }
        var doubts: [String] = []
        let (others, silent) = (members.filter { answers[$0.id]?.isOurs == false }, members.filter { answers[$0.id] == nil })
        if !others.isEmpty { doubts.append("the quota is not enforced by \(names(others)): \(effect)") }
        if !silent.isEmpty { doubts.append("no answer from \(names(silent)), so it is not known whether the quota is enforced there") }
        if let address = answers.values.first(where: \.isOurs)?.address, isMissing(key, at: address, client) {
            doubts.append("\(address.endpoint) does not have the quota; \(namespaceHint)")
        }
        return doubts
    }

    /// Our members answer the proxy's form of a status request without their version. The official etcd gives its usual answer, or wants a user.
    private static func ask(_ members: [Etcdserverpb.Member], _ survey: MemberSurvey, mayBeSlow: Bool) -> [UInt64: Answer] {
        var answers: [UInt64: Answer] = [:]
        for member in members {
            for address in survey.addresses(of: member) {
                survey.call(.status, TrackedCall.statusRequest, at: address) { (answer: MemberSurvey.Answer<Etcdserverpb.StatusResponse>) in
                    switch answer {
                    case .success(let status): if status.header?.memberID == member.id { answers[member.id] = (status.version.isEmpty, address) }
                    case .failure(let error):
                        if error.known == .userEmpty || error.known == .permissionDenied { answers[member.id] = (false, address) }
                    }
                }
            }
        }
        survey.wait { members.allSatisfy { answers[$0.id] != nil || !survey.addresses(of: $0).contains { $0.isAwaited(mayBeSlow: mayBeSlow) } } }
        survey.reset()
        return answers
    }

    private static func isMissing(_ key: [UInt8], at address: SurveyAddress, _ client: BlockingClient) -> Bool {
        let request = GetOptions().request(.key(key))
        return (try? client.call(.range, request, returning: Etcdserverpb.RangeResponse.self, on: address.channel))?.count == 0
    }
}
