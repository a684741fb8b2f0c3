import Auth
import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import MVCC

/// Answers the requests of `du` and `find`: by the member's own calls, or from paged ranges once a member has said that it lacks them. Both ways use
/// the same `ChildTally` and `KeySearch`, and so give the same answers.
package final class UsageSource {
    private let client: BlockingClient
    private let userName: () -> String?
    /// Nil for a command, which shows its progress and takes all children at once. Is asked before each range.
    private let isWanted: (() -> Bool)?
    private var hasOwnCalls = true
    /// Of the last range.
    package private(set) var header: Etcdserverpb.ResponseHeader?
    /// For ranges. Nil until it is needed.
    private var readable: KeyIntervals?
    /// Keys in the next range. It follows the size of the values.
    package var pageKeys = 32
    private var progress: ProgressBar
    private let began = Clock.now

    private static let (pageBytes, pageKeysMax) = (8 << 20, 20_000)

    package init(_ client: BlockingClient, title: String) {
        self.client = client
        userName = { client.userName }
        isWanted = nil
        progress = ProgressBar(title)
    }

    /// For the console, which knows that the members lack the calls.
    package init(rangesOf client: BlockingClient, userName: String?, isWanted: @escaping () -> Bool) {
        self.client = client
        self.userName = { userName }
        self.isWanted = isWanted
        hasOwnCalls = false
        progress = ProgressBar("")
    }

    /// Short work shows no bar.
    package func showProgress(_ done: Int64, of total: Int64) {
        if isWanted == nil, Clock.now - began > .milliseconds(500) { progress.update(Int(done), of: Int(total)) }
    }

    package func endProgress() { progress.interrupt() }

    package func children(_ request: Usagepb.ChildrenRequest) throws(ClientError) -> Usagepb.ChildrenResponse {
        if let response: Usagepb.ChildrenResponse = try ownCall(.children, request) { return response }
        guard request.order != .history else {
            throw ClientError(code: GRPCCode.unimplemented, message: "upstream etcd does not report the size of its revision history")
        }
        var tally: ChildTally
        do throws(UsageRefusal) { tally = try ChildTally(request, isPaged: isWanted != nil) } catch { throw ClientError(error) }
        var pages = try pages(request.prefix, from: [], at: request.revision, isSerializable: request.serializable)
        var done: Int64 = 0
        while let page = try next(&pages) {
            for pair in page { tally.add(pair.key.rawSpan, valueBytes: pair.value.count) }
            done += Int64(page.count)
            showProgress(done, of: done + pages.remaining)
        }
        var response = tally.finish()
        (response.revision, response.partial) = (pages.range.request.revision, pages.isPartial)
        return response
    }

    package func search(_ request: Usagepb.SearchRequest) throws(ClientError) -> Usagepb.SearchResponse {
        if let response: Usagepb.SearchResponse = try ownCall(.search, request) { return response }
        var search: KeySearch
        do throws(UsageRefusal) { search = try KeySearch(request) } catch { throw ClientError(error) }
        var pages = try pages(request.prefix, from: request.start, at: request.revision, isSerializable: request.serializable)
        pages.range.request.keysOnly = !search.readsValues
        var unread = try next(&pages)?[...] ?? []
        while !search.isFull, let pair = unread.popFirst() { search.add(pair.key.rawSpan, pair.value.rawSpan, modRevision: pair.modRevision) }
        var response = search.response
        (response.next, response.remaining) = (unread.first?.key ?? pages.parts.first?.start ?? [], pages.remaining + Int64(unread.count))
        (response.revision, response.partial) = (pages.range.request.revision, pages.isPartial)
        return response
    }

    /// Nil if the revision is compacted, or has no such key.
    package func value(of key: [UInt8], at revision: Int64, isSerializable: Bool) throws(ClientError) -> [UInt8]? {
        var request = Etcdserverpb.RangeRequest()
        (request.key, request.revision, request.serializable) = (key, revision, isSerializable)
        do throws(ClientError) {
            return try client.call(.range, request, returning: Etcdserverpb.RangeResponse.self).kvs.first?.value
        } catch {
            guard error.known == .compacted else { throw error }
            return nil
        }
    }

    /// Nil: the member lacks it.
    private func ownCall<Response: WireMessage>(_ method: GRPCMethod, _ request: some WireMessage) throws(ClientError) -> Response? {
        guard hasOwnCalls else { return nil }
        do throws(ClientError) {
            return try client.call(method, request, returning: Response.self)
        } catch {
            guard error.code == GRPCCode.unimplemented else { throw error }
            hasOwnCalls = false
            return nil
        }
    }

    // MARK: Ranges

    /// The readable keys of a prefix that are still to be read.
    private struct Pages {
        var parts: ArraySlice<(start: [UInt8], end: [UInt8])>
        let isPartial: Bool
        /// Of the first of `parts`.
        var range = RangePages(.init())
        /// Keys that are left in the present part.
        var remaining: Int64 = 0
    }

    private func pages(_ prefix: [UInt8], from start: [UInt8], at revision: Int64, isSerializable: Bool) throws(ClientError) -> Pages {
        let keys = try readableKeys(under: prefix)
        guard !keys.parts(ofPrefix: prefix).isEmpty else { throw ClientError(.permissionDenied) }
        var pages = Pages(parts: keys.parts(ofPrefix: prefix, from: start)[...], isPartial: !keys.contains(prefix: prefix))
        (pages.range.request.revision, pages.range.request.serializable) = (revision, isSerializable)
        return pages
    }

    private func next(_ pages: inout Pages) throws(ClientError) -> [Mvccpb.KeyValue]? {
        guard let part = pages.parts.first else { return nil }
        pages.range.move(to: .range(part.start, part.end))
        guard isWanted?() ?? true else { throw ClientError(code: GRPCCode.cancelled, message: "context canceled") }
        let response = try read(&pages.range)
        header = response.header
        pages.remaining = max(0, response.count - Int64(response.kvs.count))
        if pages.range.hasMore { pages.parts[pages.parts.startIndex].start = pages.range.request.key } else { pages.parts.removeFirst() }
        return response.kvs
    }

    /// A page that is too large to be sent is asked for again with fewer keys.
    private func read(_ range: inout RangePages) throws(ClientError) -> Etcdserverpb.RangeResponse {
        range.request.limit = Int64(pageKeys)
        defer { pageKeys = Int(range.request.limit) }
        while true {
            do throws(ClientError) {
                let response: Etcdserverpb.RangeResponse = try client.call(.range, range.request)
                range.advance(past: response)
                range.fitLimit(to: response, bytes: Self.pageBytes, keysMax: Self.pageKeysMax)
                return response
            } catch {
                guard error.code == GRPCCode.resourceExhausted, range.reduceLimit() else { throw error }
            }
        }
    }

    // MARK: Permissions

    /// etcd refuses a range unless all of it is readable. But it tells users their own roles, and what those permit.
    private func readableKeys(under prefix: [UInt8]) throws(ClientError) -> KeyIntervals {
        if let readable { return readable }
        var probe = Etcdserverpb.RangeRequest()
        let range = RawKeyRange.prefix(prefix)
        (probe.key, probe.rangeEnd, probe.countOnly, probe.serializable) = (range.key, range.end, true, true)
        var keys = KeyIntervals.all
        do throws(ClientError) {
            _ = try client.call(.range, probe, returning: Etcdserverpb.RangeResponse.self)
        } catch {
            guard error.known == .permissionDenied, let userName = userName() else { throw error }
            var permissions: [Authpb.Permission] = []
            for role in try client.userGet(userName).roles { permissions += try client.roleGet(role).perm }
            keys = KeyIntervals(permissions.filter { $0.permType != .write })
        }
        readable = keys
        return keys
    }
}

extension BlockingClient {
    /// From `--user`, or from the client's certificate. A token does not tell it.
    package var userName: String? {
        guard configuration.user.isEmpty else { return configuration.user }
        guard configuration.token == nil, let certificate = configuration.security.certificateFile, let key = configuration.security.keyFile else {
            return nil
        }
        return try? TLSSettings.Identity(certificateFile: certificate, keyFile: key).commonName()
    }
}

extension ClientError {
    fileprivate init(_ refusal: UsageRefusal) { self.init(code: GRPCCode.invalidArgument, message: refusal.text) }
}
