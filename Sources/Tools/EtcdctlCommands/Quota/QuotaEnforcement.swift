import Doctor
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import KeyTools
import TextFormats

/// Finds out whether the members will enforce a quota that was just stored. It asks each at its own client URLs.
enum QuotaEnforcement {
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
        let answers = ask(members, client, patience: patience)
        func names(_ members: [Etcdserverpb.Member]) -> String {
            members.map { $0.name.isEmpty ? GoText.hex($0.id) : GoText.quote($0.name) }.joined(separator: ", ")
        }
        var doubts: [String] = []
        let (others, silent) = (members.filter { answers[$0.id]?.isOurs == false }, members.filter { answers[$0.id] == nil })
        if !others.isEmpty { doubts.append("the quota is not enforced by \(names(others)): \(effect)") }
        if !silent.isEmpty { doubts.append("no answer from \(names(silent)), so it is not known whether the quota is enforced there") }
        if let endpoint = answers.values.first(where: \.isOurs)?.endpoint, isMissing(key, at: endpoint, client) {
            doubts.append("\(endpoint) does not have the quota; \(namespaceHint)")
        }
        return doubts
    }

    /// Our members answer the proxy's form of a status request without their version. The official etcd gives its usual answer, or wants a user.
    private static func ask(_ members: [Etcdserverpb.Member], _ client: BlockingClient, patience: Interval) -> [UInt64: (
        isOurs: Bool, endpoint: Endpoint
    )] {
        var answers: [UInt64: (isOurs: Bool, endpoint: Endpoint)] = [:]
        var open: [(member: UInt64, endpoint: Endpoint, call: UnaryCall)] = []
        var ended: Set<Endpoint> = []
        for member in members {
            for endpoint in member.clientURLs.map({ Endpoint($0) }) {
                let channel = client.channel(to: endpoint)
                channel.onAttemptFailed = nil
                let call = channel.unary(.status, TrackedCall.statusRequest, deadline: Clock.now + patience) { outcome in
                    ended.insert(endpoint)
                    do throws(ClientError) {
                        let status = try Etcdserverpb.StatusResponse(answer: outcome)
                        if status.header?.memberID == member.id { answers[member.id] = (status.version.isEmpty, endpoint) }
                    } catch {
                        if error.known == .userEmpty || error.known == .permissionDenied { answers[member.id] = (false, endpoint) }
                    }
                }
                open.append((member.id, endpoint, call))
            }
        }
        func isAwaited(_ endpoint: Endpoint) -> Bool {
            !ended.contains(endpoint) && !client.channel(to: endpoint).hasFailedToConnect(mayBeSlow: client.channel.allowance > .zero)
        }
        while open.contains(where: { answers[$0.member] == nil && isAwaited($0.endpoint) }) { client.loop.turn() }
        for question in open where !ended.contains(question.endpoint) { question.call.cancel() }
        return answers
    }

    private static func isMissing(_ key: [UInt8], at endpoint: Endpoint, _ client: BlockingClient) -> Bool {
        let request = GetOptions().request(.key(key))
        return (try? client.call(.range, request, returning: Etcdserverpb.RangeResponse.self, on: client.channel(to: endpoint)))?.count == 0
    }
}
