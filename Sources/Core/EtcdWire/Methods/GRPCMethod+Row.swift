import EtcdBase

extension GRPCMethod {
    /// The raw value is the full name.
    package enum Service: String, Sendable {
        case kv = "etcdserverpb.KV"
        case watch = "etcdserverpb.Watch"
        case lease = "etcdserverpb.Lease"
        case maintenance = "etcdserverpb.Maintenance"
        case cluster = "etcdserverpb.Cluster"
        case auth = "etcdserverpb.Auth"
        case health = "grpc.health.v1.Health"
        case lock = "v3lockpb.Lock"
        case election = "v3electionpb.Election"
        case usage = "usagepb.Usage"
        case sites = "sitepb.Sites"
    }

    /// Who may send more than one message. Each stream has a name, because servers keep a different state for each.
    package enum Kind: Equatable, Sendable {
        package enum ServerStream: Sendable { case range, snapshot, health, leaders }
        package enum BidirectionalStream: Sendable { case watch, keepAlive }

        case unary
        case serverStream(ServerStream)
        case bidirectional(BidirectionalStream)

        package var isServerStream: Bool { if case .serverStream = self { true } else { false } }
        package var isBidirectional: Bool { if case .bidirectional = self { true } else { false } }
    }

    /// What a call does to the cluster.
    enum Effect {
        /// It changes neither keys nor leases, users, members or alarms.
        case reads
        /// Trackable: the call becomes one entry of the log, and its response is made from that entry alone.
        case writes(isTrackable: Bool)
        /// The request decides. It is trackable.
        case readsOrWrites(isRead: @Sendable (RawSpan) -> Bool)
        /// It writes, and does no harm the second time.
        case renews
        /// It writes, and then waits for other clients, perhaps for hours.
        case waitsAndWrites
    }

    /// No column has a default value, so a new method needs a decision on each.
    struct Row {
        let service: Service
        let name: String
        let path: String
        let kind: Kind
        let effect: Effect
        let keys: (request: KeyedMessage?, response: KeyedMessage?)
        let json: [String]
        let messages: (request: any WireMessage.Type, response: any WireMessage.Type)

        init(
            _ service: Service, _ name: String, _ kind: Kind, _ effect: Effect, keys: (request: KeyedMessage?, response: KeyedMessage?),
            json: [String], messages: (request: any WireMessage.Type, response: any WireMessage.Type)
        ) {
            (self.service, self.name, path) = (service, name, "/\(service.rawValue)/\(name)")
            (self.kind, self.effect, self.keys, self.json, self.messages) = (kind, effect, keys, json, messages)
        }
    }

    private static let rows = allCases.map { $0.makeRow() }

    package var service: Service { Self.rows[Int(rawValue)].service }
    /// Without its service, such as `Put`.
    package var name: String { Self.rows[Int(rawValue)].name }
    /// "/service/method"
    package var path: String { Self.rows[Int(rawValue)].path }
    package var kind: Kind { Self.rows[Int(rawValue)].kind }
    /// Where the messages hold keys, for a namespace. Nil: they hold none, or hold them as the cluster sees them.
    package var keys: (request: KeyedMessage?, response: KeyedMessage?) { Self.rows[Int(rawValue)].keys }
    /// Its routes in the JSON gateway, after "/v3/". Those after the first are older spellings.
    package var jsonPaths: [String] { Self.rows[Int(rawValue)].json }
    package var messages: (request: any WireMessage.Type, response: any WireMessage.Type) { Self.rows[Int(rawValue)].messages }

    // MARK: Effects

    private var effect: Effect { Self.rows[Int(rawValue)].effect }

    /// Whatever the request says.
    package var onlyReads: Bool { if case .reads = effect { true } else { false } }

    /// `request` is the call's first message. One that decides and cannot be decoded counts as a write.
    package func isRead(_ request: RawSpan) -> Bool {
        switch effect {
        case .reads: true
        case .readsOrWrites(let isRead): isRead(request)
        case .writes, .renews, .waitsAndWrites: false
        }
    }

    /// A proxy may send it as a `TrackedCall`, whose outcome any member can tell.
    package var isTrackable: Bool {
        switch effect {
        case .writes(let isTrackable): isTrackable
        case .readsOrWrites: true
        case .reads, .renews, .waitsAndWrites: false
        }
    }

    /// Any request may be sent again, even if the first one has had its effect.
    package var isRepeatable: Bool {
        switch effect {
        case .reads, .renews: true
        case .writes, .readsOrWrites, .waitsAndWrites: false
        }
    }

    package var waitsForOtherClients: Bool { if case .waitsAndWrites = effect { true } else { false } }

    /// It changes users, roles or their permissions.
    package var changesPermissions: Bool { if case .auth = service { !onlyReads } else { false } }

    static func isAlarmList(_ request: RawSpan) -> Bool { (try? Etcdserverpb.AlarmRequest(decoding: request))?.action == .get }

    static func isReadingTxn(_ request: RawSpan) -> Bool { (try? Etcdserverpb.TxnRequest(decoding: request))?.onlyReads ?? false }
}

extension Etcdserverpb.TxnRequest {
    fileprivate var onlyReads: Bool {
        (success + failure).allSatisfy { operation in
            switch operation.request {
            case .requestRange?, nil: true
            case .requestTxn(let inner)?: inner.onlyReads
            case .requestPut?, .requestDeleteRange?: false
            }
        }
    }
}
