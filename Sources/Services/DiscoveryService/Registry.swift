import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// Tokens, and the founders that have registered under them: keys of an etcd cluster, where members of 3.6 look for them.
///
/// ```
/// /_etcd/registry/<token>/_config/size          how many members the cluster is to have
/// /_etcd/registry/<token>/members/<member id>   name=URL,name=URL
/// ```
/// All keys of a token belong to one lease, which every registration renews. So a token ends when it was not used for that long. Loop's
/// thread.
final class Registry {
    struct Founder {
        var id: String
        var value: [UInt8]
        /// Revisions.
        var created: Int64
        var modified: Int64
    }

    struct Founders {
        var size: Int
        /// When the token was made.
        var created: Int64
        /// Of the last registration: each writes the size again.
        var modified: Int64
        var lease: Int64
        /// In the order in which they have registered.
        var members: [Founder]
        /// The store's revision when this was read.
        var revision: Int64

        var isComplete: Bool { members.count >= size }
    }

    enum Failure: Error {
        case noSuchToken(revision: Int64)
        case registered(Founder, revision: Int64)
        case notRegistered(revision: Int64)
        case full(String)
        /// The cluster that stores the keys does not answer, or refuses.
        case store(GRPCStatus)
    }

    typealias Answer<Value> = (Result<Value, Failure>) -> Void

    static let root = "/_etcd/registry/"
    static let sizes = 1...15
    /// More may register than the cluster takes, and get to know that it is full. Beyond this number they are refused.
    private static let surplusMax = 50
    private static let valueBytesMax = 4096
    private static let timeout = Interval.seconds(5)

    let channel: Channel
    private let lifetime: Interval
    private let keysMax: Int64

    init(_ channel: Channel, lifetime: Interval, keysMax: Int64) {
        self.channel = channel
        self.lifetime = lifetime
        self.keysMax = keysMax
    }

    static func memberKey(_ token: String, _ id: String) -> String { "\(root)\(token)/members/\(id)" }
    private static func sizeKey(_ token: String) -> String { "\(root)\(token)/_config/size" }

    /// Makes a token that nobody can guess.
    func create(size: Int, _ done: @escaping Answer<String>) {
        let everything = Etcdserverpb.RangeRequest.with {
            $0.key = Array(Self.root.utf8)
            $0.rangeEnd = RawKeyRange.prefix($0.key).end
            $0.countOnly = true
        }
        ask(.range, everything, done) { [self] (found: Etcdserverpb.RangeResponse) in
            guard found.count < keysMax else { return done(.failure(.full("there are too many tokens; try again when some have expired"))) }
            let grant = Etcdserverpb.LeaseGrantRequest.with { $0.ttl = max(1, lifetime.nanoseconds / 1_000_000_000) }
            ask(.leaseGrant, grant, done) { [self] (lease: Etcdserverpb.LeaseGrantResponse) in
                let token = Hex.text(Entropy.bytes(16))
                let put = Etcdserverpb.PutRequest.with {
                    $0.key = Array(Self.sizeKey(token).utf8)
                    $0.value = Array(String(size).utf8)
                    $0.lease = lease.id
                }
                ask(.put, put, done) { (_: Etcdserverpb.PutResponse) in done(.success(token)) }
            }
        }
    }

    /// Makes a token that does not end, unless it is there.
    func ensure(_ token: String, size: Int, _ done: @escaping Answer<Void>) {
        let key = Array(Self.sizeKey(token).utf8)
        let request = Etcdserverpb.TxnRequest.with {
            $0.compare = [Comparison(.key(key), .equal, .createRevision(0)).message]
            let put = Etcdserverpb.PutRequest.with {
                $0.key = key
                $0.value = Array(String(size).utf8)
            }
            $0.success = [.with { $0.request = .requestPut(put) }]
        }
        ask(.txn, request, repeatable: true, done) { (_: Etcdserverpb.TxnResponse) in done(.success(())) }
    }

    func read(_ token: String, _ done: @escaping Answer<Founders>) {
        let prefix = Array("\(Self.root)\(token)/".utf8)
        let request = Etcdserverpb.RangeRequest.with {
            $0.key = prefix
            $0.rangeEnd = RawKeyRange.prefix(prefix).end
        }
        ask(.range, request, done) { (response: Etcdserverpb.RangeResponse) in
            let revision = response.header?.revision ?? 0
            let members = prefix + Array("members/".utf8)
            let sizeKey = Array(Self.sizeKey(token).utf8)
            guard let row = response.kvs.first(where: { $0.key == sizeKey }), let size = Int(String(decoding: row.value, as: UTF8.self)) else {
                return done(.failure(.noSuchToken(revision: revision)))
            }
            let found = response.kvs.filter { $0.key.starts(with: members) }.ordered { $0.createRevision < $1.createRevision }.map { row in
                Founder(
                    id: String(decoding: row.key.dropFirst(members.count), as: UTF8.self), value: row.value, created: row.createRevision,
                    modified: row.modRevision)
            }
            done(
                .success(
                    Founders(size: size, created: row.createRevision, modified: row.modRevision, lease: row.lease, members: found, revision: revision)
                ))
        }
    }

    /// Registers a founder, unless its id is taken and `mustBeNew`.
    func register(_ token: String, _ id: String, _ value: [UInt8], mustBeNew: Bool, _ done: @escaping Answer<Founder>) {
        guard value.count <= Self.valueBytesMax else {
            return done(.failure(.full("the value has \(value.count) bytes; \(Self.valueBytesMax) are allowed")))
        }
        read(token) { [self] outcome in
            let founders: Founders
            switch outcome {
            case .success(let found): founders = found
            case .failure(let failure): return done(.failure(failure))
            }
            let present = founders.members.first { $0.id == id }
            if let present, mustBeNew { return done(.failure(.registered(present, revision: founders.revision))) }
            if let present, present.value == value { return done(.success(present)) }
            guard present != nil || founders.members.count < founders.size + Self.surplusMax else {
                return done(.failure(.full("\(founders.members.count) members have registered for a cluster of \(founders.size)")))
            }
            put(token, id, value, founders, present, mustBeNew: mustBeNew, done)
        }
    }

    /// Only if nobody has registered since `founders` was read: otherwise more could register than are allowed.
    private func put(
        _ token: String, _ id: String, _ value: [UInt8], _ founders: Founders, _ present: Founder?, mustBeNew: Bool, _ done: @escaping Answer<Founder>
    ) {
        let (key, sizeKey) = (Array(Self.memberKey(token, id).utf8), Array(Self.sizeKey(token).utf8))
        let request = Etcdserverpb.TxnRequest.with {
            $0.compare = [
                Comparison(.key(sizeKey), .equal, .modRevision(founders.modified)).message,
                Comparison(.key(key), .equal, .modRevision(present?.modified ?? 0)).message,
            ]
            $0.success = [(key, value), (sizeKey, Array(String(founders.size).utf8))].map { key, value in
                let put = Etcdserverpb.PutRequest.with {
                    $0.key = key
                    $0.value = value
                    $0.lease = founders.lease
                }
                return .with { $0.request = .requestPut(put) }
            }
        }
        ask(.txn, request, done) { [self] (response: Etcdserverpb.TxnResponse) in
            guard response.succeeded else { return register(token, id, value, mustBeNew: mustBeNew, done) }
            let revision = response.header?.revision ?? 0
            renew(founders.lease)
            done(.success(Founder(id: id, value: value, created: present?.created ?? revision, modified: revision)))
        }
    }

    /// Whoever knows the token may take a registration back, such as that of a machine that will not come.
    func remove(_ token: String, _ id: String, _ done: @escaping Answer<Int64>) {
        let request = Etcdserverpb.DeleteRangeRequest.with { $0.key = Array(Self.memberKey(token, id).utf8) }
        ask(.deleteRange, request, done) { (response: Etcdserverpb.DeleteRangeResponse) in
            let revision = response.header?.revision ?? 0
            done(response.deleted == 0 ? .failure(.notRegistered(revision: revision)) : .success(revision))
        }
    }

    /// A renewal that fails shortens the token's life, and does no other harm.
    private func renew(_ lease: Int64) {
        guard lease != 0 else { return }
        channel.unary(
            .leaseKeepAlive, Etcdserverpb.LeaseKeepAliveRequest.with { $0.id = lease }.encoded(), deadline: .distantFuture, silenceMax: Self.timeout
        ) { _ in
        }
    }

    /// Whether the store answers.
    func check(_ done: @escaping Answer<Void>) {
        let request = Etcdserverpb.RangeRequest.with { $0.key = Array("health".utf8) }
        ask(.range, request, done) { (_: Etcdserverpb.RangeResponse) in done(.success(())) }
    }

    private func ask<Response: WireMessage, Value>(
        _ method: GRPCMethod, _ request: some WireMessage, repeatable: Bool = false, _ done: @escaping Answer<Value>,
        then next: @escaping (Response) -> Void
    ) {
        channel.unary(method, request.encoded(), deadline: .distantFuture, silenceMax: Self.timeout, repeatable: repeatable) { outcome in
            switch outcome {
            case .success(let bytes):
                guard let response = try? Response(decoding: bytes) else {
                    return done(.failure(.store(GRPCStatus(code: GRPCCode.internal, message: "the store's answer cannot be read"))))
                }
                next(response)
            case .failure(let status): done(.failure(.store(status)))
            }
        }
    }
}
