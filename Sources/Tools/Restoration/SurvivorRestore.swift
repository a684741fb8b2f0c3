import EtcdBase
import EtcdHTTP
import EtcdNetwork
import Membership
import Offline

/// Decides whether `etcdutl snapshot restore` rebuilds a cluster from a survivor. The restored member then fences the old members that come back,
/// as it does after a forced start or `etcd-admin restore`. Otherwise they would serve as a second cluster.
enum SurvivorRestore {
    /// The cluster that `restored` replaces, if it is restored alone from its own data directory, at its own address. `members`: those in that data.
    static func replacedCluster(by restored: [MemberRecord], from files: StoredFiles, members: [MemberRecord]) -> ClusterID? {
        guard restored.count == 1, members.count > 1, let log = files.log.flatMap({ try? LogSurvey($0, from: LogIndex(.max)) }),
            members.contains(where: { $0.id == log.member && Set($0.peerURLs) == Set(restored[0].peerURLs) })
        else { return nil }
        // A restore by mistake must not stop a majority that is serving.
        let voters = members.filter { !$0.isLearner }
        let running = voters.count { $0.id != log.member && $0.peerURLs.contains(where: isListening) }
        return running > voters.count / 2 ? nil : log.cluster
    }

    /// The tool has no certificate, so it asks without TLS, and accepts any reaction.
    private static func isListening(at url: String) -> Bool {
        guard let plain = try? TransportURL(url.hasPrefix("https") ? "http" + url.dropFirst(5) : url) else { return false }
        var request = HTTP1ClientRequest("GET", "/version")
        request.deadline = .seconds(2)
        switch PooledHTTPClient.sendNow(request, to: [plain], proxies: .direct) {
        case .success: return true
        case .failure(let failure): return failure.kind == .closed || failure.kind == .malformed
        }
    }
}
