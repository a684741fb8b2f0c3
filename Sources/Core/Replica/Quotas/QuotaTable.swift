import EtcdBase
import MVCC

/// Finds the quotas that hold for a key, in O(log n): its longest prefix with a quota, and from there the shorter ones.
struct QuotaTable {
    /// Ascending by prefix.
    let accounts: [QuotaAccount]
    /// The prefixes once more, next to each other, so that a search touches no object.
    private var text: [UInt8] = []
    private var entries: [(prefix: ByteRange, outer: Int?)] = []

    init(_ accounts: [QuotaAccount] = []) {
        self.accounts = accounts
        for account in accounts {
            let prefix = account.prefix
            let outer = innermost(prefix.rawSpan)
            entries.append((ByteRange(offset: text.count, count: prefix.count), outer))
            text += prefix
        }
    }

    var isEmpty: Bool { accounts.isEmpty }

    /// The position of the longest prefix of the key. Every prefix of the key is also one of the last entry that is not above the key.
    func innermost(_ key: RawSpan) -> Int? {
        let text = text.rawSpan
        var (low, high) = (0, entries.count)
        while low < high {
            let middle = (low + high) / 2
            if text.subscripted(entries[middle].prefix).compare(key) <= 0 { low = middle + 1 } else { high = middle }
        }
        var found = low == 0 ? nil : low - 1
        while let position = found, !key.begins(with: text.subscripted(entries[position].prefix)) { found = entries[position].outer }
        return found
    }

    /// Calls `body` for the account at `innermost` and for those around it.
    @inline(__always)
    func forEach(from innermost: Int, _ body: (QuotaAccount) -> Void) {
        var next: Int? = innermost
        while let position = next {
            body(accounts[position])
            next = entries[position].outer
        }
    }
}
