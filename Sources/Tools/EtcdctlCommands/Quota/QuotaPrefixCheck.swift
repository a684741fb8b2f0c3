import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import Exports
import KeyTools
import MVCC
import TextFormats

/// Decides whether a quota that is about to be set may not be the one that was meant. A quota is often set before its prefix has keys, so only a
/// wildcard or a list is refused. The user need not be allowed to read any key.
struct QuotaPrefixCheck {
    let prefix: [UInt8]
    let client: BlockingClient

    /// What the operator should be told.
    func doubts(about rule: QuotaRule) throws(ExitError) -> [String] {
        // A refused read is no news here.
        let log = client.channel.onAttemptFailed
        client.channel.onAttemptFailed = nil
        defer { client.channel.onAttemptFailed = log }
        let earlier = try attempt { () throws(ClientError) in try storedRule() }
        let dropped = [("keys", earlier?.keys, rule.keys), ("bytes", earlier?.bytes, rule.bytes)].compactMap { flag, old, new in
            new == nil ? old.map { "the earlier limit --\(flag) \($0) is gone, because `quota set` replaces all limits of a prefix" } : nil
        }
        return earlier == nil ? try doubtAboutPrefix().map { [$0] } ?? [] : dropped
    }

    /// Nil if there is none, or the user may not read it.
    private func storedRule() throws(ClientError) -> QuotaRule? {
        let key = QuotaRule.keyPrefix + prefix
        do throws(ClientError) {
            guard let value = try client.get(key)?.message.value else { return nil }
            return try? QuotaRule(key: key.rawSpan, value: value.rawSpan)
        } catch {
            guard error.known == .permissionDenied else { throw error }
            return nil
        }
    }

    private func doubtAboutPrefix() throws(ExitError) -> String? {
        guard !prefix.isEmpty else { return "the prefix is empty, so this quota is for all keys of the cluster" }
        let (range, folder) = (RawKeyRange.prefix(prefix), RawKeyRange.prefix(prefix + [Neighbours.slash]))
        let keys = firstKeys(range)
        guard keys?.isEmpty == false else {
            var miss = NearMiss(prefix)
            miss.search(client)
            let text = "no key is under \(GoText.quote(prefix))\(miss.advice(forPrefix: prefix))"
            if prefix.contains(UInt8(ascii: "*")) || prefix.firstRange(of: ",/".utf8) != nil || prefix.firstRange(of: "/,".utf8) != nil {
                throw .arguments("a quota is for one prefix, and \(text)")
            }
            return keys == nil || miss.meant == nil ? nil : text
        }
        guard Neighbours.endsInName(prefix) else { return nil }
        // The neighbours are before and after the folder.
        let others = [folder, .range(folder.end, range.end)].flatMap { firstKeys($0) ?? [] }
        let neighbours = Neighbours(of: prefix, among: (keys ?? []) + others)
        return (neighbours.example ?? (neighbours.isFolder ? prefix + "2".utf8 : nil)).map(neighbours.text)
    }

    /// Nil if they cannot be read.
    private func firstKeys(_ range: RawKeyRange) -> [[UInt8]]? {
        var options = GetOptions()
        (options.limit, options.keysOnly) = (2, true)
        return try? client.get(range, options).message.kvs.map(\.key)
    }
}
