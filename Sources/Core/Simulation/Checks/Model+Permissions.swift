import EtcdBase
import EtcdWire

/// Whether the user of an entry, or of a read, may do all that it asks for.
extension Model {
    func refusal(_ entry: Etcdserverpb.InternalRaftRequest) -> GRPCError? {
        guard users.isEnabled else { return nil }
        let name = entry.header?.username ?? ""
        let rights = users.rights(of: name, authRevision: entry.header?.authRevision ?? 0)
        if let put = entry.put { return refusal(put, rights) }
        if let delete = entry.deleteRange { return refusal(delete, rights) }
        if let txn = entry.txn { return refusal(txn, rights) }
        if let revoke = entry.leaseRevoke {
            // An administrator may end a lease even if users have changed since the proposal.
            if users.users[name]?.roles.contains("root") == true { return nil }
            return refusal(writingKeysOf: revoke.id, rights)
        }
        return nil
    }

    private func refusal(_ put: Etcdserverpb.PutRequest, _ rights: UserModel.Rights) -> GRPCError? {
        rights.refusal(writing: put.key) ?? (put.lease == 0 ? nil : refusal(writingKeysOf: put.lease, rights))
            ?? (put.prevKv ? rights.refusal(reading: put.key) : nil)
    }

    private func refusal(_ delete: Etcdserverpb.DeleteRangeRequest, _ rights: UserModel.Rights) -> GRPCError? {
        rights.refusal(writing: delete.key, delete.rangeEnd) ?? (delete.prevKv ? rights.refusal(reading: delete.key, delete.rangeEnd) : nil)
    }

    private func refusal(writingKeysOf lease: Int64, _ rights: UserModel.Rights) -> GRPCError? {
        if case .everything = rights { return nil }
        return attachedKeys(lease).lazy.compactMap { rights.refusal(writing: keys[$0]) }.first
    }

    /// All that a transaction names counts, whichever part is carried out.
    func refusal(_ txn: Etcdserverpb.TxnRequest, _ rights: UserModel.Rights) -> GRPCError? {
        if let refusal = txn.compare.lazy.compactMap({ rights.refusal(reading: $0.key, $0.rangeEnd) }).first { return refusal }
        for operation in txn.success + txn.failure {
            let refusal =
                switch operation.request {
                case .requestRange(let range): rights.refusal(reading: range.key, range.rangeEnd)
                case .requestPut(let put): refusal(put, rights)
                case .requestDeleteRange(let delete): refusal(delete, rights)
                case .requestTxn(let nested): refusal(nested, rights)
                case nil: GRPCError?.none
                }
            if let refusal { return refusal }
        }
        return nil
    }
}
