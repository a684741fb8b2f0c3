import EtcdBase
import EtcdHTTP
import EtcdWire

/// `/v2/stats/self` and `/v2/stats/leader` (http.tsv). Times are nanoseconds since 1970, latencies milliseconds.
package enum StatisticsV2 {
    /// `received` and `sent`: messages with entries of the log.
    package static func answer(
        name: String, id: MemberID, isLeader: Bool, leader: MemberID, startedAt: Int64, ledSince: Int64, received: UInt64, sent: UInt64, now: Int64
    ) -> PlainAnswer {
        var json = JSONWriter(.go)
        json.open()
        json.field("name", always: name)
        json.field("id", always: id.hex)
        json.field("state", always: isLeader ? "StateLeader" : "StateFollower")
        json.field("startTime", always: WallTime.shortest(startedAt))
        json.name("leaderInfo")
        json.open()
        json.field("leader", always: leader.hex)
        json.field("uptime", always: Interval(nanoseconds: now - ledSince).text)
        json.field("startTime", always: WallTime.shortest(ledSince))
        json.close()
        json.field("recvAppendRequestCnt", always: received)
        json.field("sendAppendRequestCnt", always: sent)
        json.close()
        return PlainAnswer(status: 200, headers: MessageAnswer.headers, body: json.take())
    }

    package struct Follower {
        var id: MemberID
        var latency: [(name: String, milliseconds: Double)]
        var failures: UInt64
        var successes: UInt64

        package init(
            id: MemberID, current: Double, average: Double, deviation: Double, minimum: Double, maximum: Double, failures: UInt64, successes: UInt64
        ) {
            self.id = id
            latency = [
                ("current", current), ("average", average), ("standardDeviation", deviation),
                // Before the first success, as in etcd.
                ("minimum", minimum.isFinite ? minimum : 9_223_372_036_854_775_808), ("maximum", maximum),
            ]
            self.failures = failures
            self.successes = successes
        }
    }

    package static func answer(leader: MemberID, _ followers: [Follower]) -> PlainAnswer {
        var json = JSONWriter(.go)
        json.open()
        json.field("leader", always: leader.hex)
        json.name("followers")
        json.open()
        for follower in followers {
            json.name(follower.id.hex)
            json.open()
            json.name("latency")
            json.open()
            for (name, value) in follower.latency {
                json.name(name)
                json.literal(value == value.rounded() && value < 1e19 ? String(UInt64(value)) : "\(value)")
            }
            json.close()
            json.name("counts")
            json.open()
            json.field("fail", always: follower.failures)
            json.field("success", always: follower.successes)
            json.close()
            json.close()
        }
        json.close()
        json.close()
        return PlainAnswer(status: 200, headers: MessageAnswer.headers, body: json.take())
    }
}

extension PlainAnswer {
    package static func methodNotAllowed(_ methods: [String]) -> PlainAnswer { MessageAnswer.methodNotAllowed(methods) }
    package static var notLeader: PlainAnswer { MessageAnswer.failure(403, "not current leader") }
}
