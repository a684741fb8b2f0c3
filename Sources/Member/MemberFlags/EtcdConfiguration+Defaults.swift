import CommandLine
import EtcdBase
import EtcdNetwork
import EtcdSystem
import TextFormats

/// Values that etcd derives from the machine, and values that it starts on although they make no sense.
extension EtcdConfiguration {
    package var paths: DataPaths { DataPaths(dataDirectory, log: walDirectory) }
    /// True if the member has started before, so that the settings for its first start have no effect.
    package var hasLog: Bool { ((try? Files.list(paths.log)) ?? []).contains { $0.hasSuffix(".wal") } }
    package var hasMemberFolder: Bool { Files.stamp(paths.member) != nil }

    /// As in etcd, a member that listens on all addresses and advertises none advertises the address of the default route.
    mutating func advertiseDefaultHost(_ flags: FlagSettings) {
        func reachable(_ listened: [TransportURL]) -> [TransportURL]? {
            guard let first = listened.first, first.host == "0.0.0.0", let host = DefaultRoute.localAddress else { return nil }
            return try? [TransportURL("\(first.scheme.rawValue)://\(host):\(first.port)")]
        }
        if flags.isFromFile, !flags.isSet("advertise-client-urls"), let urls = reachable(listenClientURLs) { advertiseClientURLs = urls }
        // An initial cluster that has this member at localhost would not match any more.
        let listed = flags.text("initial-cluster").split(separator: ",").map(\.withoutOuterWhitespace)
        guard !flags.isSet("initial-advertise-peer-urls"), !listed.contains("\(name)=\(flags.setting("initial-advertise-peer-urls").text)")
        else { return }
        if let urls = reachable(listenPeerURLs) { advertisePeerURLs = urls }
    }

    /// Records that the flag's value is not used as it is written.
    mutating func note(_ flag: String, _ flags: FlagSettings, _ consequence: String) { notes.append("\(flags.describe(flag)) \(consequence)") }

    /// The time of a flag for which etcd treats a negative value as zero.
    mutating func time(_ flag: String, _ flags: FlagSettings) -> Interval {
        if flags.duration(flag) < .zero { note(flag, flags, "is negative and is treated as 0") }
        return max(flags.duration(flag), .zero)
    }

    /// The number of a flag, limited to what fits into 32 bits and is not negative.
    mutating func count(_ flag: String, _ flags: FlagSettings, zeroMeans builtIn: Int) -> Int {
        let value = Int(max(Int32(clamping: flags.int(flag)), 0))
        if value != flags.int(flag) { note(flag, flags, "is out of range and is treated as \(value)") }
        return value == 0 ? builtIn : value
    }

    mutating func setAutoCompaction(_ flags: FlagSettings) throws(UsageError) {
        let (flag, mode) = ("auto-compaction-retention", flags.text("auto-compaction-mode"))
        guard ["periodic", "revision", ""].contains(mode) else {
            throw UsageError("\(flags.describe("auto-compaction-mode")): expected one of: periodic, revision")
        }
        let text = flags.text(flag).withoutOuterWhitespace
        if let number = text.isEmpty ? 0 : Int64(text) ?? GoInteger.signed(text) {
            guard number >= 0 else { throw UsageError("\(flags.describe(flag)): must not be negative") }
            guard number > 0 else { return }
            guard !mode.isEmpty else {
                return note(flag, flags, "has no effect with an empty auto-compaction-mode: set that to periodic (hours) or revision")
            }
            autoCompaction = mode == "revision" ? .revision(number) : .periodic(Interval.seconds(3600).scaled(by: number))
            return
        }
        guard let interval = Interval(text: text) else { throw UsageError("\(flags.describe(flag)): expected hours, or a duration such as 30m") }
        if interval < .zero { note(flag, flags, "is negative and is treated as 0") }
        guard interval > .zero else { return }
        guard mode == "revision" else { return autoCompaction = .periodic(interval) }
        autoCompaction = .revision(interval.nanoseconds)
        note(
            flag, flags,
            "keeps \(interval.nanoseconds) revisions, one for each nanosecond, because of \(flags.describe("auto-compaction-mode")): "
                + "give a number of revisions, or use the mode periodic")
    }
}
