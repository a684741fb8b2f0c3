import CommandLine
import EtcdBase
import EtcdWire
import Membership
import Offline

/// Leases, users, roles and members. They have no history, so that these commands take no revision.
extension InspectCommand {
    static let leases = Command(
        "leases", arguments: "<path>", "List leases with their keys",
        text: "Table output shows the first three keys of each lease; JSON shows all. The remaining TTL comes from the last checkpoint, if any.",
        examples: "etcdutl inspect leases backup.db",
        action: InspectionCall.action(1...1) { call throws(ToolError) in
            var listing = ReportListing(tabular(call), "leases", columns: ["id", "ttl", "remaining_ttl", "key_count", "keys"])
            try call.open().forEachLease(keysMax: tabular(call) == .table ? 3 : .max) { id, lease, count, keys in
                if lease == nil { InspectionCall.warn("lease \(ReportCell.lease(id).text) has keys, and does not exist") }
                let remaining = lease.flatMap { $0.remainingTTL == 0 ? nil : ReportCell.number($0.remainingTTL) } ?? .none
                let names = keys.map { ReportCell.bytes($0) } + (count > keys.count ? [.text("...")] : [])
                listing.add([.lease(id), lease.map { .number($0.ttl) } ?? .none, remaining, .count(count), .list(names)])
            }
            listing.finish()
        })

    static let users = Command(
        "users", arguments: "<path>", "List users with their roles", examples: "etcdutl inspect users backup.db",
        action: InspectionCall.action(1...1) { call throws(ToolError) in
            let keys = try call.open()
            let columns = ["name", "roles", "has_password"] + (call.showsSecrets ? ["password_hash"] : [])
            var listing = ReportListing(tabular(call), "users", head: [("auth_enabled", .flag(try keys.isAuthEnabled()))], columns: columns)
            for user in try keys.users() {
                let hash = call.showsSecrets ? [ReportCell.bytes(user.password)] : []
                listing.add([.bytes(user.name), .names(user.roles), .flag(!user.password.isEmpty)] + hash)
            }
            listing.finish()
        })

    static let roles = Command(
        "roles", arguments: "<path>", "List roles with their permissions", examples: "etcdutl inspect roles backup.db",
        action: InspectionCall.action(1...1) { call throws(ToolError) in
            var listing = ReportListing(tabular(call), "roles", columns: ["name", "permissions"])
            for role in try call.open().roles() {
                let permissions = role.keyPermission.map { permission in
                    ReportCell.object([("type", .text("\(permission.permType)"))] + LoggedRequest.fields(permission.key, permission.rangeEnd))
                }
                listing.add([.bytes(role.name), .list(permissions)])
            }
            listing.finish()
        })

    package static let members = Command(
        "members", arguments: "<path>", "List members, and the ids of removed ones", examples: "etcdutl inspect members /var/lib/etcd",
        action: InspectionCall.action(1...1) { call throws(ToolError) in
            let keys = try call.open()
            let (members, removed) = (try keys.members(), try keys.removedMembers())
            var listing = ReportListing(tabular(call), "members", columns: ["id", "name", "role", "peer_urls", "client_urls"])
            for member in members.ordered(by: { $0.id < $1.id }) {
                let role = member.isLearner ? "learner" : "voter"
                listing.add([.text(member.id.hex), .name(member.name), .text(role), .names(member.peerURLs), .names(member.clientURLs)])
            }
            for id in removed { listing.add([.text(id.hex), .none, .text("removed"), .list([]), .list([])]) }
            listing.finish()
        })

    /// An empty list is shown by its titles.
    private static func tabular(_ call: InspectionCall) -> ReportFormat { call.format == .simple ? .table : call.format }
}
