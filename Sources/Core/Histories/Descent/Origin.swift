import EtcdBase
import Storage

/// The data with which a cluster began: none, or that of a snapshot.
///
/// Raft takes members with the same log to have the same data. But a restore gives every member the same first entries, whatever its snapshot holds, and
/// so does an empty start with the same flags. So members compare their origins before they take each other's messages (`HistoryRule`).
package struct Origin: Equatable, Sendable {
    /// Of the last change of a key; 0 if there was none.
    package let revision: Int64
    /// Over keys, leases, alarms, users and roles; 0 if there were none.
    private var hash: UInt32
    /// When the cluster began with data that may be older than what clients have seen, in seconds since 1970; 0 if it was founded anew. A snapshot may be empty.
    package var rewoundAt: Int64

    /// Reads the whole database. What differs between the snapshots of one state is left out: the position in the log, members, versions.
    package init(of backend: borrowing Backend, v2Keys: [(path: [UInt8], value: [UInt8])] = [], rewoundAt: Int64) {
        var (hash, last, isEmpty): (UInt32, Int64, Bool) = (0, 0, true)
        func add(_ bytes: RawSpan) {
            hash = CRC32C.checksum(continuing: hash, bytes)
            isEmpty = false
        }
        backend.scanRows { revision, _, row in
            add(row)
            last = revision.main
            return true
        }
        for bucket in [Bucket.lease, .alarm, .authUsers, .authRoles] {
            backend.scan(bucket) { key, value in
                add(key)
                add(value)
                return true
            }
        }
        for (path, value) in v2Keys {
            add(path.rawSpan)
            add(value.rawSpan)
        }
        // The other rows of this bucket are added by the first start.
        if let enabled = backend.value(.auth, key: Array("authEnabled".utf8)), enabled == [1] { add(enabled.rawSpan) }
        revision = last
        self.hash = isEmpty ? 0 : max(hash, 1)
        self.rewoundAt = rewoundAt
    }

    package var isEmpty: Bool { hash == 0 }

    package func differs(from other: Origin) -> Bool { revision != other.revision || hash != other.hash }

    /// Never 0.
    package var id: UInt64 { (UInt64(truncatingIfNeeded: revision) << 32 | UInt64(hash)) | 1 << 63 }

    /// A forced cluster has a history of its own, even if no data has changed since the last one began.
    package var forced: Origin {
        var origin: Origin = self
        origin.hash = max(1, hash ^ UInt32(truncatingIfNeeded: rewoundAt))
        return origin
    }

    /// Why a member with this origin is refused, if it is. Nobody refuses a member that tells none.
    package static func conflict(_ theirs: Origin?, with own: Origin?) -> String? {
        #if PLANTED_BUGS
            if PlantedBug.isActive(.originIgnored) { return nil }
        #endif
        guard let own, let theirs, own.differs(from: theirs) else { return nil }
        return "the members began with different data: one with \(own), the other with \(theirs)"
    }

    /// As it is stored and sent.
    package var text: String { "\(revision) \(String(hash, radix: 16)) \(rewoundAt)" }

    /// Nil if the text was not written by `text`.
    package init?(text: String) {
        let words = text.split(whereSeparator: \.isWhitespace)
        guard words.count == 3, let revision = Int64(words[0]), let hash = UInt32(words[1], radix: 16), let time = Int64(words[2]) else { return nil }
        (self.revision, self.hash, rewoundAt) = (revision, hash, time)
    }
}

extension Origin: CustomStringConvertible {
    package var description: String { isEmpty ? "no data" : "restored data of revision \(revision) (checksum \(String(hash, radix: 16)))" }
}
