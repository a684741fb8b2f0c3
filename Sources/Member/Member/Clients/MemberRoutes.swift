import Console
import EtcdBase
import Joining
import MemberPages
import Service

/// Which pages a member has (Tests/Contract/http.tsv), and for whom.
struct MemberRoutes {
    let metrics: MemberMetrics
    let shared: SharedStatus
    /// What the v2 API has to know that is no part of a request. Nil: it is off.
    var settingsV2: (clusterID: ClusterID, name: String)?
    var pod: PodLink?
    var inbox: ReplicaInbox?
    var servesProfiles: Bool = false

    func routes(for audience: Audience, _ replica: any ReplicaAccess) -> [HTTPRoute] {
        let health = HealthPages(replica, metrics.health) { [pod] in pod?.objectionToReadiness }
        var routes = [.metrics(metrics.registry) { [inbox] in inbox?.updateMetrics() }] + health.routes
        guard audience == .clients else { return routes }
        routes.append(.version(replica))
        // A console takes these requests before any route.
        routes += ["/ui", "/ui/"].map { HTTPRoute($0, methods: []) { _, reply in reply.send(ConsolePages.turnedOff) } }
        routes +=
            DebugPages(
                replica, memberID: metrics.memberID, counters: { [metrics] in metrics.replica.counters },
                events: { [metrics] in metrics.timeline.events }
            ).routes
        if servesProfiles { routes += ProfilePages.routes }
        if let (clusterID, name) = settingsV2 {
            routes +=
                PagesV2(replica, clusterID: clusterID, memberID: metrics.memberID, name: name, metrics: metrics.v2, traffic: shared.traffic).routes
        }
        return routes
    }
}
