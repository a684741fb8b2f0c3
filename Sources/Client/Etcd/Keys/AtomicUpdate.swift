/// The reads and writes of one attempt of ``EtcdClient/atomically(_:)``.
public struct AtomicUpdate: Sendable {
    fileprivate let client: EtcdClient
    /// That of the first read. All others are made as of it.
    private var revision: Revision?
    private var reads: [ByteString: KeyValue?] = [:]
    /// No value: the key is deleted.
    private var writes: [ByteString: (value: ByteString?, lease: LeaseID?)] = [:]
    /// A compaction has removed the revision, which a new attempt mends.
    fileprivate var isOutdated = false

    fileprivate init(_ client: EtcdClient) { self.client = client }

    /// The value of a key, with the writes of this attempt; nil if the key does not exist.
    public mutating func get(_ key: some ByteStringConvertible) async throws(EtcdError) -> ByteString? {
        let key = key.byteString
        if let written = writes[key] { return written.value }
        if let read = reads[key] { return read?.value }
        do {
            let result = try await client.get(.key(key), ReadOptions(revision: revision))
            revision = revision ?? result.revision
            reads[key] = .some(result.first)
            return result.first?.value
        } catch {
            isOutdated = isOutdated || error.reason == .compacted
            throw error
        }
    }

    /// Sets a key when the attempt is committed.
    public mutating func put(_ key: some ByteStringConvertible, _ value: some ByteStringConvertible, lease: LeaseID? = nil) {
        writes[key.byteString] = (value.byteString, lease)
    }

    /// Deletes a key when the attempt is committed.
    public mutating func delete(_ key: some ByteStringConvertible) { writes[key.byteString] = (nil, nil) }

    /// False: a key that was read has changed since.
    fileprivate func commit() async throws(EtcdError) -> Bool {
        guard !writes.isEmpty else { return true }
        let conditions = reads.map { key, read -> TransactionCondition in read.map { .unchanged($0) } ?? .absent(key) }
        let steps = writes.sorted { $0.key < $1.key }.map { key, write -> TransactionStep in
            write.value.map { .put(key, $0, lease: write.lease) } ?? .delete(key)
        }
        return try await client.transaction(if: conditions, then: steps).succeeded
    }
}

extension EtcdClient {
    /// Reads and writes keys as if nobody else did meanwhile: etcd's software transactional memory, with serializable isolation.
    ///
    /// ```swift
    /// try await etcd.atomically { keys in
    ///     let visits = try await keys.get("visits").flatMap { Int("\($0)") } ?? 0
    ///     keys.put("visits", "\(visits + 1)")
    /// }
    /// ```
    ///
    /// `body` runs again whenever a key that it has read was changed by another client, so it should have no other effects. If it throws,
    /// nothing is written.
    @discardableResult
    public nonisolated(nonsending) func atomically<Result>(
        _ body: nonisolated(nonsending) (inout AtomicUpdate) async throws -> Result
    ) async throws -> Result {
        while true {
            var update = AtomicUpdate(self)
            do {
                let result = try await body(&update)
                if !update.isOutdated, try await update.commit() { return result }
            } catch {
                guard update.isOutdated else { throw error }
            }
        }
    }
}
