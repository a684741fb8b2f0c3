import EtcdWire

extension EtcdClient {
    /// The calls that operators need.
    public var maintenance: Maintenance { Maintenance(client: self) }

    /// The calls that operators need. An `endpoint` is the address of one member, which need not be among the client's endpoints.
    public struct Maintenance: Sendable {
        /// A step of going back to an earlier minor release.
        public enum Downgrade: Hashable, Sendable {
            /// Checks that the cluster can go back to this version.
            case validate(String)
            /// Prepares the cluster for members of this version.
            case enable(String)
            /// Ends a downgrade.
            case cancel
        }

        let client: EtcdClient

        /// The status of one member; without an endpoint, of any. It works without a quorum.
        public func status(of endpoint: String? = nil) async throws(EtcdError) -> MemberStatus {
            MemberStatus(try await client.call(.status, Etcdserverpb.StatusRequest(), needsLeader: false, at: endpoint))
        }

        /// Gives a member's free space back to the disk. A large database needs a longer timeout.
        public func defragment(_ endpoint: String) async throws(EtcdError) {
            try await client.send(.defragment, Etcdserverpb.DefragmentRequest(), needsLeader: false, at: endpoint)
        }

        /// The checksum of a member's keys up to a revision; nil: the present one.
        public func keyHash(of endpoint: String, at revision: Revision? = nil) async throws(EtcdError) -> KeyHash {
            let request = Etcdserverpb.HashKVRequest.with { $0.revision = revision?.rawValue ?? 0 }
            let response: Etcdserverpb.HashKVResponse = try await client.call(.hashKV, request, needsLeader: false, at: endpoint)
            return KeyHash(value: response.hash, compactRevision: response.compactRevision > 0 ? Revision(rawValue: response.compactRevision) : nil)
        }

        /// The checksum of a member's whole database. It may differ between members that have the same keys.
        public func databaseHash(of endpoint: String) async throws(EtcdError) -> UInt32 {
            try await client.call(.hash, Etcdserverpb.HashRequest(), returning: Etcdserverpb.HashResponse.self, needsLeader: false, at: endpoint).hash
        }

        /// The alarms of all members.
        public func alarms() async throws(EtcdError) -> [Alarm] {
            let response: Etcdserverpb.AlarmResponse = try await client.call(
                .alarm, Etcdserverpb.AlarmRequest.with { $0.action = .get }, repeatable: true)
            return response.alarms.map { Alarm(Alarm.Kind(rawValue: $0.alarm.rawValue), member: MemberID(rawValue: $0.memberID)) }
        }

        /// Raises an alarm.
        public func raise(_ alarm: Alarm) async throws(EtcdError) { try await change(alarm, .activate) }

        /// Disarms an alarm. It comes back if its cause is still there.
        public func disarm(_ alarm: Alarm) async throws(EtcdError) { try await change(alarm, .deactivate) }

        private func change(_ alarm: Alarm, _ action: Etcdserverpb.AlarmRequest.AlarmAction) async throws(EtcdError) {
            let request = Etcdserverpb.AlarmRequest.with {
                ($0.action, $0.memberID, $0.alarm) = (action, alarm.member.rawValue, .init(rawValue: alarm.kind.rawValue))
            }
            try await client.send(.alarm, request)
        }

        /// Makes another member the leader. `endpoint` must be that of the present leader.
        public func moveLeader(to member: MemberID, through endpoint: String) async throws(EtcdError) {
            try await client.send(.moveLeader, Etcdserverpb.MoveLeaderRequest.with { $0.targetID = member.rawValue }, at: endpoint)
        }

        /// Carries out a step of a downgrade, and returns the cluster's version.
        @discardableResult
        public func downgrade(_ step: Downgrade) async throws(EtcdError) -> String {
            let request = Etcdserverpb.DowngradeRequest.with {
                switch step {
                case .validate(let version): ($0.action, $0.version) = (.validate, version)
                case .enable(let version): ($0.action, $0.version) = (.enable, version)
                case .cancel: $0.action = .cancel
                }
            }
            return try await client.call(.downgrade, request, returning: Etcdserverpb.DowngradeResponse.self).version
        }

        /// Hands the bytes of a snapshot file to `write`, piece by piece and no faster than it takes them. The timeout is only for reaching
        /// the member. If the call throws, the file is incomplete.
        public nonisolated(nonsending) func snapshot(
            of endpoint: String? = nil, _ write: nonisolated(nonsending) ([UInt8]) async throws -> Void
        ) async throws {
            try await client.download(.snapshot, Etcdserverpb.SnapshotRequest(), at: endpoint) { (piece: Etcdserverpb.SnapshotResponse) in
                try await write(piece.blob)
            }
        }
    }
}
