import CommandLine
import EtcdNetwork
import EtcdSystem
import EtcdWire

/// What `Examination` has learnt about a cluster, and all that `Diagnosis` may use. Times are seconds since the observation began.
package struct DoctorFacts {
    struct Sample<Value> {
        var at: Double
        var value: Value
    }

    /// How far a clock is ahead of the caller's, in seconds. The time of an exchange and the clock's resolution leave a range.
    struct ClockOffset {
        enum Source: CaseIterable { case peerPort, dateField }

        var least: Double
        var most: Double

        var middle: Double { (least + most) / 2 }

        /// The difference that is certain.
        func distance(to other: ClockOffset) -> Double { max(0, least - other.most, other.least - most) }

        /// What both readings allow. If they contradict each other, the clock was set in between.
        func narrowed(by later: ClockOffset) -> ClockOffset {
            distance(to: later) > 0 ? later : ClockOffset(least: max(least, later.least), most: min(most, later.most))
        }
    }

    struct Hash: Equatable {
        var revision: Int64
        var compactRevision: Int64
        var value: UInt32

        func coversSame(as other: Hash) -> Bool { revision == other.revision && compactRevision == other.compactRevision }
    }

    struct Member {
        var listed: Etcdserverpb.Member
        var statuses: [Sample<Etcdserverpb.StatusResponse>] = []
        var scrapes: [Sample<ScrapedMetrics>] = []
        /// How long each answer took: the member gives a status by itself, and a linearizable read after asking the leader.
        var statusSeconds: [Double] = []
        var reads: [Sample<Double>] = []
        var clocks: [ClockOffset.Source: ClockOffset] = [:]
        var hash: Hash?
        /// Its address answers that it has no data, and waits.
        var waitsWithoutData: Bool = false
        /// The other cluster that answers at its address.
        var successor: Etcdserverpb.ResponseHeader?
        /// Why the member has not answered such a question.
        var failures: [Question: String] = [:]
    }

    enum Question { case status, read, metrics, hash, space }

    /// A port of a member, or an endpoint, as someone without credentials finds it.
    struct Listener {
        enum Access { case open, protected, unknown }

        var url: String
        var member: UInt64?
        var isPeer = false
        var isTLS = false
        /// Its address is not a loopback address, or it listens on all addresses of this machine.
        var isExposed = false
        var access = Access.unknown
        var demandsCertificate: Bool = false
        var certificates: [CertificateSummary] = []
        var failure: String?
    }

    struct File {
        var flag: String
        var path: String
        var certificates: [CertificateSummary]
    }

    var clusterID: UInt64 = 0
    /// Nil if space is not short, or if no member has told.
    var spaceSurvey: SpaceSurvey?
    /// Empty if no endpoint has told of any.
    var members: [Member] = []
    /// Why no endpoint has listed the members. Then `members` has the ids from a voter's metrics, without names, URLs and roles.
    var listFailure: String?
    var fenced: [Fenced] = []
    /// The last linearizable member list and the last status from each endpoint. The two sides of a split brain may have the same member IDs.
    var views: [String: (members: [Etcdserverpb.Member], status: Etcdserverpb.StatusResponse?)] = [:]
    var listeners: [Listener] = []
    /// Those of `--cert` and `--cacert`.
    var identity: File?
    var authorities: File?
    /// The path of `--key`.
    var keyFile: String?
    /// `/debug/watches` refuses a request without a token. It is only asked when a finding refers to it.
    var watchListNeedsLogin: Bool = false
    /// How long the members were observed.
    var seconds = 0.0
    /// The caller's clock, in seconds since 1970.
    var now: Int64 = 0
    var isInContainer = false
    /// That of the caller.
    var processManager = ProcessManager.systemd
    /// Nil unless the caller runs in a container of our Compose files.
    var compose: ComposeEnvironment?
    /// The findings are for the console, which has other units and no flags.
    var isForConsole = false
    /// The latest statuses and member lists of all that answer under the cluster's id, also of those that are not listed.
    var answers = ClusterAnswers()
    /// Why no entry could be sent through the log to make the disks sync.
    var probeFailure: String?
}

extension DoctorFacts.Member {
    var id: UInt64 { listed.id }
    var label: String { listed.name.isEmpty ? String(id, radix: 16) : listed.name }
    var votes: Bool { !listed.isLearner }
    var metrics: ScrapedMetrics? { scrapes.last?.value }
    var status: Etcdserverpb.StatusResponse? { statuses.last?.value ?? metrics?.status(of: id) }

    /// A status needs a user, and a login needs a quorum. The metrics tell the same without either.
    var states: [DoctorFacts.Sample<Etcdserverpb.StatusResponse>] {
        statuses.isEmpty ? scrapes.map { .init(at: $0.at, value: $0.value.status(of: id)) } : statuses
    }

    /// When it last answered anything.
    var answeredAt: Double? { [statuses.last?.at, scrapes.last?.at, reads.last?.at].compactMap { $0 }.max() }

    /// The mean of a histogram's new observations between each two scrapes. What it held before says nothing about the present.
    func means(_ sumAndCount: (ScrapedMetrics) -> (Double?, Double?)) -> [Double] {
        zip(scrapes, scrapes.dropFirst()).compactMap { earlier, later in
            guard case (let sum?, let count?) = sumAndCount(later.value) else { return nil }
            let before = sumAndCount(earlier.value)
            let added = count - (before.1 ?? 0)
            return added > 0 ? (sum - (before.0 ?? 0)) / added : nil
        }
    }
}
