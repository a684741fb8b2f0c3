import Doctor
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Gateway

/// The requests that go to the members with the caller's token, so that each member checks the permissions itself.
extension ClusterObserver {
    private static let transferPatience = Interval.seconds(10)
    private static let defragmentationPatience = Interval.seconds(3600)
    /// For this long a caller gets the same sums, since each Top call is audited.
    private static let topPause = Interval.seconds(8)

    private func refusal(of caller: Caller) -> PlainAnswer? { caller.isAdmitted ? nil : (caller.refusal ?? caller.failure)?.answer ?? Self.noMember }

    func moveLeader(to target: UInt64, as caller: Caller, _ done: @escaping ClusterDesk.Done) {
        if let refusal = refusal(of: caller) { return done(refusal) }
        let leader = leader
        guard let member = listed.members.first(where: { $0.id == leader }) else {
            return done(Failure.answer(GRPCCode.unavailable, GRPCError.noLeader.text))
        }
        guard let address = route(to: leader) else {
            let advice =
                "only the leader can transfer leadership, and it is unreachable from here: "
                + "\(silence(of: member)). Open the console of \(member.name)"
            return done(Failure.answer(GRPCCode.unavailable, advice))
        }
        let request = Etcdserverpb.MoveLeaderRequest.with { $0.targetID = target }
        call(.moveLeader, request.encoded(), at: address, as: caller, patience: Self.transferPatience) { [self] outcome in
            polledAt = .never
            done(outcome.failure?.answer ?? JSONWriter.answer { _ in })
        }
    }

    /// A call through the gateway would reach only the member that serves the console.
    func defragment(_ target: UInt64, as caller: Caller, _ done: @escaping ClusterDesk.Done) {
        if let refusal = refusal(of: caller) { return done(refusal) }
        guard let member = listed.members.first(where: { $0.id == target }) else {
            return done(Failure.answer(GRPCCode.notFound, "the cluster has no member with the decimal id \(target)"))
        }
        guard let address = route(to: target) else {
            return done(Failure.answer(GRPCCode.unavailable, "\(member.name) is out of reach from here: \(silence(of: member))"))
        }
        let request = Etcdserverpb.DefragmentRequest().encoded()
        call(.defragment, request, at: address, as: caller, patience: Self.defragmentationPatience) { [self] outcome in
            polledAt = .never
            done(outcome.failure?.answer ?? JSONWriter.answer { _ in })
        }
    }

    func top(_ request: Usagepb.TopRequest, as caller: Caller, _ done: @escaping ClusterDesk.Done) {
        if let refusal = refusal(of: caller) { return done(refusal) }
        if let last = caller.lastTop, last.request == request, Clock.now < last.until { return done(last.answer) }
        var passed = request
        // The limit applies to the sums. A negative one is left for the members to refuse.
        (passed.namespace, passed.limit) = (settings.namespace + request.namespace, min(0, request.limit))
        let routes = listed.members.compactMap { route(to: $0.id) }
        var (traffic, failures, open) = (SummedTraffic(), [GRPCStatus](), routes.count)
        for address in routes {
            call(.top, passed.encoded(), at: address, as: caller) { outcome in
                open -= 1
                if let response = try? Usagepb.TopResponse(answer: outcome) { traffic.add(response) }
                if let failure = outcome.failure { failures.append(failure) }
            }
        }
        wait(for: { open == 0 }) { [self] in
            guard !traffic.members.isEmpty else {
                return done((failures.first { $0.code != GRPCCode.unimplemented } ?? failures.first)?.answer ?? Self.noMember)
            }
            let answer = JSONWriter.answer { json in
                Self.write(traffic, limit: Int(clamping: max(0, request.limit)), &json)
                json.field("members", count: listed.members.count)
            }
            caller.lastTop = (request, answer, Clock.now + Self.topPause)
            done(answer)
        }
    }

    private static func write(_ traffic: SummedTraffic, limit: Int, _ json: inout JSONWriter) {
        for (list, name) in ["prefixes", "users", "addresses"].enumerated() {
            json.list(name, Array(traffic.rows(list, order: [0, 1], limit: limit))) { row, json in
                json.field("name", always: row.key.bytes)
                json.field("is_prefix", always: row.key.isPrefix)
                for (column, count) in zip(SummedTraffic.columns, row.value.counts) { json.field(column, always: count) }
            }
        }
        json.field("milliseconds", always: traffic.milliseconds)
        json.field("estimated", always: traffic.isEstimated)
        json.field("partial", always: traffic.isPartial)
        json.field("members_answered", count: traffic.members.count)
    }

    func watches(as caller: Caller, _ done: @escaping ClusterDesk.Done) {
        let members = knownMembers
        var (clients, errors) = ([UInt64: String](), [UInt64: String]())
        for member in members {
            guard let address = route(to: member.id) else {
                errors[member.id] = silence(of: member)
                continue
            }
            guard address.reading?.isOfficial != true else {
                errors[member.id] = "upstream etcd does not report which clients are watching"
                continue
            }
            readPage("/debug/watches", at: address, as: caller) { result in
                switch result {
                case .success(let page) where page.status == 200 && Self.isJSON(page.body): clients[member.id] = page.body.string
                case .success(let page): errors[member.id] = "/debug/watches answers with HTTP status \(page.status)"
                case .failure(let failure): errors[member.id] = failure.reason
                }
            }
        }
        wait(for: { members.allSatisfy { clients[$0.id] != nil || errors[$0.id] != nil } }) { [self] in
            done(
                JSONWriter.answer { json in
                    json.list("members", members) { member, json in
                        json.field("id", always: member.id)
                        json.field("name", always: member.name)
                        json.name("clients")
                        json.literal(clients[member.id] ?? "null")
                        json.field("watchers", number: route(to: member.id)?.reading?.metrics?[.watchers])
                        json.field("error", always: errors[member.id] ?? "")
                    }
                })
        }
    }

    private static func isJSON(_ text: Bytes) -> Bool {
        guard var reader = try? JSONReader(text.span), (try? reader.skip()) != nil else { return false }
        return reader.upcoming() == nil
    }
}
