import EtcdBase
import Membership

/// Why a member has not started yet. A `denial` names a cluster that does not list the member.
package enum StartWait: Sendable, Equatable {
    /// `member` is nil on a machine without credentials.
    case setup(admin: String, member: String?)
    case addition(denial: String?)
    /// The member has data, and the cluster does not list it.
    case leftover(denial: String)
    /// The member has data, and no other member answers.
    case confirmation
    case restore
    case founders(silent: [MemberRecord], rest: [MemberRecord], [MembersAnswer])
    case otherCluster(MembersAnswer, own: ClusterID)
    case cluster(obstacle: String)
    case formerPeers
    /// The searches and the pod's agent log these two waits themselves.
    case discovery(progress: String)
    case pod(reason: String)

    /// The value of the metric's label.
    package var name: String {
        switch self {
        case .setup: "setup"
        case .addition, .leftover, .confirmation: "addition"
        case .restore: "restore"
        case .founders: "initial-members"
        case .otherCluster: "other-cluster"
        case .cluster: "join"
        case .formerPeers: "force"
        case .discovery: "discovery"
        case .pod: "pod"
        }
    }

    /// For probes and clients, which need no login. It must not contain a secret, such as a discovery token.
    package var reason: String {
        switch self {
        case .setup(_, let member):
            "\(Advice.waitsWithoutData), and waits for etcd-admin \(member == nil ? "init or join" : "restore-member or join")"
        case .addition(let denial): "this member waits until it is added to the cluster" + (denial.map { "; \($0) does not list it" } ?? "")
        case .leftover(let denial): "this member has data, and waits because \(denial) does not list it"
        case .confirmation: "this member waits up to 10 seconds for another member to list it"
        case .restore: "this member waits for the end of a restore"
        case .founders(let silent, _, _): "\(Advice.waitsWithoutData), and waits for the other initial members; no answer from \(Self.list(silent))"
        case .otherCluster(let other, _) where !other.isWaiting:
            "\(Advice.waitsWithoutData), and waits because the initial member at \(other.url) still belongs to cluster \(other.clusterID?.hex ?? "")"
                + (other.failure == nil ? "" : ", according to its last answer")
        case .otherCluster(let other, _):
            "\(Advice.waitsWithoutData), and waits because the settings differ: the initial member at \(other.url) waits too, for cluster "
                + "\(other.clusterID?.hex ?? "") with the members \(Self.list(other.members))"
        case .cluster(let obstacle): "\(Advice.waitsWithoutData), and waits to join a cluster: \(obstacle)"
        case .formerPeers: "this member waits for its former peers before it forces a new cluster"
        case .discovery(let progress): "\(Advice.waitsWithoutData), and waits for discovery: \(progress)"
        case .pod(let reason): "this member waits in its pod: \(reason)"
        }
    }

    /// For the log, with what to do.
    package var advice: String {
        switch self {
        case .setup(let admin, nil):
            "this machine has no member yet, or has lost its credentials. To join a cluster, run `\(admin) invite NAME ADDRESS` on a member's "
                + "machine, and `\(admin) join FILE` here. Only if there has never been a cluster, run `\(admin) init NAME ADDRESS`"
        case .setup(let admin, let name?):
            "this member has no data, and waits. If its cluster serves, run `\(admin) restore-member \(name)` here. Otherwise run "
                + "`\(admin) restore` on a machine that has the data or a backup, and then `\(admin) join` here"
        case .addition: "this member waits until it is added to the cluster, and then joins automatically"
        case .leftover:
            "the cluster does not list this member, which keeps its data and waits: it was removed, or the data belongs to an earlier cluster. "
                + "etcd-admin restore-member moves the data aside, and adds the member"
        case .restore: "a restore is in progress; this member starts when it is over"
        case .founders(_, let rest, _):
            "this member has no data, and bootstraps the cluster only after every initial member has answered, because one of them may have the "
                + "cluster's data. Start the missing members. If this member should have data, check that its volume is mounted. To create a new "
                + "cluster without the missing members, start all others without discovery and with --initial-cluster=\(Self.list(rest, unnamed: "NAME=")), and add "
                + "the missing members later"
        case .otherCluster(let other, let own):
            "an initial member belongs to another cluster, so this member does not bootstrap cluster \(own.hex). "
                + (other.isWaiting
                    ? "The settings differ: give all initial members the same --initial-cluster-token, and the same --initial-cluster or DNS records"
                    : "That member has data. If it was restored, restore the same snapshot into a new data directory here too. To join the other "
                        + "cluster instead, stop this member, add it there with etcdctl member add, and start it with --initial-cluster-state=existing. "
                        + "Only to give up \(other), move its members' data aside, and start them with the new settings")
        case .cluster: "this member does not belong to a cluster yet; retrying every second"
        case .formerPeers: "before it forces a new cluster, this member checks whether a majority of the current cluster is running"
        case .confirmation, .discovery, .pod: reason
        }
    }

    /// For the log: each silent address with its error.
    package var failures: [String] {
        guard case .founders(let silent, _, let answers) = self else { return [] }
        return silent.flatMap { member in
            member.peerURLs.map { url in "\(member.name) at \(url): \(answers.first { $0.url == url }?.failure ?? "it has not read its members yet")"
            }
        }
    }

    /// The pause before the rule is asked again, and how often the log repeats the advice. A wait without repeats needs no operator.
    package var pace: (pause: Interval, repeats: Interval?) {
        switch self {
        case .restore, .formerPeers, .discovery, .pod: (.milliseconds(100), nil)
        case .confirmation, .addition(nil): (.milliseconds(250), nil)
        case .addition: (.seconds(1), nil)
        case .setup: (.milliseconds(250), .seconds(60))
        case .leftover: (.seconds(1), .seconds(3600))
        case .founders: (.milliseconds(100), .seconds(10))
        case .otherCluster, .cluster: (.seconds(1), .seconds(10))
        }
    }

    var denial: String? {
        if case .leftover(let denial) = self { denial } else if case .addition(let denial) = self { denial } else { nil }
    }

    /// In the format of `--initial-cluster`. DNS records have no names.
    private static func list(_ members: [MemberRecord], unnamed: String = "") -> String {
        members.flatMap { member in member.peerURLs.map { (member.name.isEmpty ? unnamed : member.name + "=") + $0 } }.joined(separator: ",")
    }
}
