import CommandLine
import EtcdBase
import EtcdSystem
import EtcdWire
import MemberFlags
import Membership
import Service

/// The list of members and the versions that running members report.
package struct RemoteCluster: Equatable {
    package var id: ClusterID
    /// Ascending by id.
    package var members: [MemberRecord]

    package subscript(id: MemberID) -> MemberRecord? { members.first { $0.id == id } }

    /// Asks the addresses in turn until one gives a list. One that has not `count` members may be of a member that is behind, and is the last resort.
    package static func fetch(
        from urls: [String], expecting count: Int? = nil, through peers: some RemotePeers, timeout: Interval, logger: Logger?
    ) throws(StartError) -> RemoteCluster {
        var failures: [String] = []
        var unexpected: RemoteCluster?
        for url in urls {
            switch ask(url, peers, timeout) {
            case .success(let cluster):
                guard !cluster.members.isEmpty else {
                    throw StartError("failed to get raft cluster member(s) from the given URLs: \(url) answers with an empty list")
                }
                if count == nil || cluster.members.count == count { return cluster }
                unexpected = unexpected ?? cluster
            case .failure(let failure):
                logger?.warn("failed to get cluster response", ["address": .string(url + "/members"), "error": .string("\(failure)")])
                failures.append("\(url): \(failure)")
            }
        }
        if let unexpected { return unexpected }
        throw StartError("could not retrieve cluster information from the given URLs" + explanation(failures))
    }

    /// What the layer that failed has said for each address, to be appended to a sentence.
    static func explanation(_ failures: [String]) -> String { failures.isEmpty ? "" : " (\(failures.joined(separator: "; ")))" }

    /// Why a member without data must not start, if another process answers at its own address. It does not listen there yet.
    package static func twin(at urls: [String], _ peers: some RemotePeers) -> String? {
        guard let url = urls.first(where: { (try? ask($0, peers, .seconds(1)).get()) != nil }) else { return nil }
        return "a running member answers at \(url), the address of this one, and must not be removed. Check --name and "
            + "--initial-advertise-peer-urls, and what the address resolves to"
    }

    package static func ask(_ url: String, _ peers: some RemotePeers, _ timeout: Interval) -> Result<RemoteCluster, RemoteFailure> {
        read(peers.get(RemoteAnswer.membersPath, at: url, timeout: timeout))
    }

    static func read(_ outcome: Result<RemoteAnswer, RemoteFailure>) -> Result<RemoteCluster, RemoteFailure> {
        Result { () throws(RemoteFailure) in
            let answer: RemoteAnswer = try outcome.get().accepted()
            guard let id = answer.clusterID else { throw RemoteFailure(description: "no cluster id in the answer\(answer.proxyNote)") }
            return RemoteCluster(id: id, members: .init(try answer.members()))
        }
    }
}

/// The body of GET /version.
package struct RemoteVersion: Equatable {
    var server = ""
    package var cluster = ""

    package init(json text: RawSpan) throws(JSONError) {
        var reader = try JSONReader(text)
        try reader.open()
        var seen: UInt64 = 0
        while let field = try reader.next("etcdserver,etcdcluster", &seen) {
            let value = try reader.string() ?? ""
            if field == 0 { server = value } else { cluster = value }
        }
    }
}

extension Release {
    /// `etcd` as members compare it.
    package static let etcdVersion = Version(etcd)!
}

extension EtcdConfiguration {
    /// The time that upstream etcd allows for connecting to a peer.
    package var peerDialTimeout: Interval { .seconds(1) + electionTimeout }
}
