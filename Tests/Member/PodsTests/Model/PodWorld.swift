/// One state of the model: the API server's objects, the pods with their volumes, and the facts that only the invariants know.
///
/// Sets are stored as the bits of an integer, because a debug build copies and hashes integers quickly.
struct PodWorld: Hashable {
    static let podNumbers = [0, 1, 2]

    /// A member's data directory.
    struct Disk: Hashable {
        var cluster: Int
        var member: Int
        /// The entry with which the cluster was founded, restored or forced.
        var history: Int
        /// The set of entries. Entries are numbered across all histories, so the greater value is the newer log.
        var log = 0
        var voters: Int
        var learners = 0
        var removed = 0
        /// The members' addresses belong to another StatefulSet, whose cluster may still run.
        var isCopy = false

        var members: Int { voters | learners }
        var isVoter: Bool { voters.has(member) }

        /// A copy of a survivor from before its forced start can follow too, because its log is a prefix of the leader's log.
        func canFollow(_ leader: Disk) -> Bool {
            let isPrefix = log & ~leader.log == 0
            let isNotAhead = history == leader.history && log <= leader.log
            return leader.members.has(member) && (isPrefix || isNotAhead)
        }
    }

    /// A new cluster in the staging folder of a volume.
    struct Staged: Hashable {
        enum Content {
            case empty
            case backup
            /// The cluster has been installed, and only its token is left.
            case used
        }

        var cluster: Int
        var content: Content
    }

    enum Start {
        case asConfigured
        case withData
        case forced
        case joining
        case founding
    }

    /// What a container loses when it restarts.
    struct Process: Hashable {
        var start: Start?
        var hasBeenReady = false
        var hasLeader = false
        /// An action that the agent has decided on, but not yet taken.
        var delayed: PodAction?
    }

    struct Pod: Hashable {
        var exists = false
        var isTerminating = false
        /// The record has a report with this pod's uid.
        var hasReported = false
        var process = Process()
        var hasClaim = false
        var disk: Disk?
        var isMarkedSuperseded = false
        var staged: Staged?
        /// The number of members that have been created at this pod's address.
        var membersCreated = 0

        var runningDisk: Disk? { process.start == nil ? nil : disk }
    }

    /// The cluster names in the recovery values.
    struct Requests: Hashable {
        var restore: String?
        var lostCluster: String?
        var startEmpty: String?
    }

    /// What has really happened. The rules never see these facts.
    struct Facts: Hashable {
        /// The cluster that had a leader most recently, and that leader's log.
        var servedCluster = 0
        var acknowledged = 0
        /// The operator's permissions. They expire when a recovery is recorded, or when the cluster is healthy and at rest.
        var mayForce = false
        var mayStartEmpty = false
        /// The operator had asked for the forced start that the record names.
        var isForceRequested = false

        mutating func endPermissions() {
            mayForce = false
            mayStartEmpty = false
        }
    }

    var replicas = 0
    var requests = Requests()
    /// An index into `RecordTable`. Zero is the empty record.
    var record = 0
    var pods = [Pod(), Pod(), Pod()]
    /// The set of pods that the API server shows as ready while the readiness probes are late.
    var staleReadiness: Int?
    var leader: Int?
    var entriesCreated = 0
    var clustersCreated = 0
    var facts = Facts()
    var violation: PodInvariant?

    static func pod(ofMember member: Int) -> Int { (member - 1) % podNumbers.count }

    func podSet(where isIncluded: (Pod) -> Bool) -> Int {
        (isIncluded(pods[0]) ? 1 : 0) | (isIncluded(pods[1]) ? 2 : 0) | (isIncluded(pods[2]) ? 4 : 0)
    }

    var readyPods: Int { podSet { $0.process.hasBeenReady && $0.process.hasLeader } }

    /// Removes a pod. The StatefulSet's controller immediately replaces a pod within the scale.
    mutating func removePod(_ number: Int) {
        pods[number].exists = number < replicas
        pods[number].hasClaim = pods[number].hasClaim || number < replicas
        pods[number].isTerminating = false
        pods[number].hasReported = false
        pods[number].process = Process()
        staleReadiness = staleReadiness.map { $0 & ~Int.only(number) }
    }

    mutating func scale(to count: Int) {
        replicas = count
        for number in Self.podNumbers {
            if !pods[number].exists {
                removePod(number)
            } else if number >= count {
                pods[number].isTerminating = true
            }
        }
    }

    /// Changes the record. Delayed writes then fail their compare-and-swap.
    mutating func store(record index: Int) {
        record = index
        for number in Self.podNumbers where pods[number].process.delayed?.writesRecord == true {
            pods[number].process.delayed = nil
        }
    }
}

extension Int {
    static func only(_ element: Int) -> Int { 1 &<< element }

    func has(_ element: Int) -> Bool { self & Int.only(element) != 0 }

    var elements: [Int] { self == 0 ? [] : [trailingZeroBitCount] + (self & (self - 1)).elements }
}
