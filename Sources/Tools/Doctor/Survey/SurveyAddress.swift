import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdWire

/// A given endpoint or an advertised client URL, and what a `MemberSurvey` has learnt about it. Any member may answer there. The survey's thread.
package final class SurveyAddress {
    package let endpoint: Endpoint
    /// Where its HTTP pages are.
    package var url: TransportURL?
    package let channel: Channel
    /// Never signs in, so its calls need no quorum. It may be `channel`.
    let anonymous: Channel
    /// Why the client's login is withheld here; nil: it is not.
    package let objection: String?

    /// Those of the cluster that have answered here.
    package var members: Set<UInt64> = []
    /// The header of the last answer.
    package internal(set) var header: Etcdserverpb.ResponseHeader?
    /// The newest header of an answer from another cluster.
    package internal(set) var otherCluster: Etcdserverpb.ResponseHeader?
    /// The calls that have not ended.
    package internal(set) var openCalls: [GRPCMethod] = []
    /// Of the first call that has failed.
    package internal(set) var failure: ClientError?
    /// Why the member serves no client, as when it is fenced. Its calls are repeated until their time is up.
    package var refusal: String?
    /// A learner of etcd 3.5 refuses the member list as "unavailable", so that call is repeated too.
    package internal(set) var refusesAsLearner: Bool = false
    /// Set if a proxy with --advertise-client-url has answered for the member list itself.
    package internal(set) var proxyAdvice: String?
    var observations: Examination.Observations = .init()

    init(_ endpoint: Endpoint, url: TransportURL?, channel: Channel, anonymous: Channel, objection: String?) {
        self.endpoint = endpoint
        self.url = url
        self.channel = channel
        self.anonymous = anonymous
        self.objection = objection
    }

    var channels: [Channel] { anonymous === channel ? [channel] : [anonymous, channel] }

    /// Nil unless a member that has not started has said here what it waits for.
    package var waitReason: String? { channels.compactMap(\.waitReason).first.map { "\(endpoint) answers: \($0)" } }

    package func isAdvertised(by member: Etcdserverpb.Member) -> Bool { member.clientURLs.contains { Endpoint($0).place == endpoint.place } }

    /// Whether a call is open that is worth waiting for. A call would wait for the next attempt to connect; a survey does not.
    package func isAwaited(mayBeSlow: Bool) -> Bool { !openCalls.isEmpty && !hasFailedToConnect(mayBeSlow: mayBeSlow) }

    /// An attempt continues after the dial timeout, and has not failed yet if the link `mayBeSlow`.
    package func hasFailedToConnect(mayBeSlow: Bool) -> Bool { channel.connectionError.map { !(mayBeSlow && $0.hasSuffix("i/o timeout")) } ?? false }
}

extension Channel {
    /// Why the last attempt to connect has failed, without gRPC's wrapping. Nil while there is a connection.
    package var connectionError: String? {
        guard !hasMember, let prefix = unavailableText.firstRange(of: "last connection error: ") else { return nil }
        let wrapping = ["connection error: desc = \"", "transport: ", "Error while dialing "]
        return String(wrapping.reduce(unavailableText[prefix.upperBound...]) { $0.trimmingPrefix($1) }.prefix { $0 != "\"" })
    }
}
