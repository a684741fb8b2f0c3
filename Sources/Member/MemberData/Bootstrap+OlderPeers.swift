import DataFiles
import EtcdBase
import EtcdSystem
import EtcdWire
import Joining
import MemberFlags
import Membership
import Replica
import Service
import Storage

/// Refuses to import upstream etcd's data directory beside an `OlderPeer`. It only reads, and runs before the directory is opened, so that a
/// refusal changes no file. Files that cannot be read are left to the start, which reports them.
extension Bootstrap {
    /// Nil unless upstream etcd has written the current database.
    func upstreamDatabase() -> BoltReader? {
        let path = flags.paths.goDatabase
        guard let database = try? BoltReader(unverified: path), database.checkpointMark == nil else { return nil }
        return flags.paths.currentDatabase == path ? database : nil
    }

    func refuseImportBesideOlderPeers(of database: BoltReader) throws(StartError) {
        // A forced start leaves no peers.
        guard replicaConfiguration.refusesOlderPeers, !flags.forceNewCluster, (try? database.limitsSomeUser()) == true else { return }
        let members = (try? database.rows(of: .members).map { MemberRecord(try MemberDescription(json: $0.value.span)) }) ?? []
        let ownURLs = flags.advertisePeerURLs.map(\.text)
        let found = members.filter { !$0.peerURLs.contains(where: ownURLs.contains) }.compactMap(olderPeer)
        guard !found.isEmpty, let own = try? flags.paths.inspectLog().log.metadata else { return }
        // After a restore or a forced start, older releases keep the rows of former members, which may still run as another cluster.
        let older = found.filter { $0.cluster.id == own.clusterID && $0.cluster[own.memberID] != nil }.map(\.peer)
        guard older.isEmpty else { throw StartError(OlderPeer.refusal(older) + ". Nothing was changed, so upstream etcd can start here again") }
    }

    /// Nil also if the member does not answer.
    private func olderPeer(_ member: MemberRecord) -> (peer: OlderPeer, cluster: RemoteCluster)? {
        for url in member.peerURLs {
            guard let answer = try? peers.get("/version", at: url, timeout: flags.peerDialTimeout).get().accepted(),
                let report = try? VersionReport(json: answer.body.span)
            else { continue }
            guard report.program.isEmpty, let peer = report.server.flatMap({ OlderPeer(member.id, upstreamRelease: $0) }) else { return nil }
            return (try? RemoteCluster.ask(url, peers, flags.peerDialTimeout).get()).map { (peer, $0) }
        }
        return nil
    }
}

extension BoltReader {
    /// As `AuthStore.limitsSomeUser`.
    fileprivate func limitsSomeUser() throws -> Bool {
        guard try rows(of: .auth).contains(where: { $0.key.string == "authEnabled" && $0.value.array == [1] }) else { return false }
        return try rows(of: .authUsers).contains { try !Authpb.User(decoding: $0.value.span).roles.contains("root") }
    }

    fileprivate func rows(of bucket: Bucket) throws(BoltError) -> [(key: Bytes, value: Bytes)] {
        guard let found = try buckets().first(where: { $0.text == bucket.name }) else { return [] }
        var cursor = cursor(over: found)
        var rows: [(key: Bytes, value: Bytes)] = []
        while try cursor.next() { rows.append((Bytes(copying: cursor.key), Bytes(copying: cursor.value))) }
        return rows
    }
}
