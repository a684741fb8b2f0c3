/// The size of a member's database, and the quota that it is compared with.
package struct QuotaUse {
    /// 0 or less: no quota.
    package let quotaBytes: Int64
    /// What counts for the quota.
    package let dataBytes: Int64
    package let fileBytes: Int64
    package let defragmentsByItself: Bool

    /// No gaps matter in a file of this size.
    private static var smallFileBytes: Int64 { 1 << 20 }

    /// Whether a write that adds about `cost` bytes stays within the quota. The file may grow to twice the quota: large values leave gaps that
    /// only small ones can fill.
    @inline(__always)
    package func fitsQuota(_ cost: Int64) -> Bool {
        // A burst of writes can take the file past a small quota's limit sooner than the member can shrink it.
        let grace: Int64 = defragmentsByItself ? 64 << 20 : 0
        return quotaBytes <= 0 || (dataBytes + cost < quotaBytes && fitsFile(cost - grace))
    }

    /// Requires a quota.
    package func fitsFile(_ cost: Int64) -> Bool { (fileBytes + cost) / 2 < max(quotaBytes, Self.smallFileBytes) }
}
