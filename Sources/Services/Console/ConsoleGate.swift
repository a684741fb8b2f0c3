import EtcdBase
import EtcdHTTP
import EtcdWire
import Gateway

/// Decides on each request under `/ui` before its body is read: the host, the caller, the session, the method, and the read-only mode.
///
/// Calls become gRPC calls as in the gateway, so the service checks permissions and writes the audit log as for any client. What else it admits
/// goes to `ConsolePages`. One for each server, on its loop's thread.
package final class ConsoleGate: RequestGate {
    /// What the read-only mode lets through: the methods that only read, by their present paths. The console shows no hashes and no elections.
    private static let reads = Set(
        GRPCMethod.allCases.filter { $0.onlyReads && $0.service != .election && ![.hash, .hashKV].contains($0) }.compactMap(\.jsonPaths.first))

    private static let shortBody = limit(64 << 10)
    /// For the base64 of the largest value that is decoded, and its key.
    private static let longBody = limit(ValueDecoding.valueBytesMax * 3 / 2)
    private static let fileBody: BodyLimit = limit(ImportReading.fileBytesMax)

    private let settings: ConsoleSettings
    private let rules: BrowserRules
    private let gateway: Gateway
    private let next: (any RequestGate)?

    /// `gateway` is the server's only one. `next` decides on requests outside `/ui`; without one they get 404. Such a server must serve its listeners
    /// with `Traffic.http`, because gRPC calls pass no gate.
    package init(_ settings: ConsoleSettings, gateway: Gateway, next: (any RequestGate)?) {
        self.settings = settings
        self.gateway = gateway
        self.next = next
        rules = BrowserRules(settings, gateway.sites)
    }

    /// The request is for the console.
    package func takes(_ head: borrowing RequestHead) -> Bool { ConsoleRoute.isMeant(by: head.target) && ConsoleRoute(text(head.target)) != nil }

    package func admit(_ head: borrowing RequestHead, isSecure: Bool) -> Admission {
        guard ConsoleRoute.isMeant(by: head.target), let route = ConsoleRoute(text(head.target)) else {
            return next?.admit(head, isSecure: isSecure) ?? Admission(answer: ConsolePages.notFound, bodyLimit: Self.shortBody)
        }
        var admission: Admission = admit(head, route, isSecure: isSecure)
        // The page leaves the field Authorization to a reverse proxy.
        admission.hasLoginOfProxy = head.text(of: "authorization")?.hasPrefix("Basic ") == true
        return admission
    }

    private func admit(_ head: borrowing RequestHead, _ route: ConsoleRoute, isSecure: Bool) -> Admission {
        let fields = route.isOfAPI ? rules.fieldsOfAPI : rules.fieldsOfFiles
        if let refusal = refusal(of: head, route, isSecure: isSecure) { return Admission(fields: fields, answer: refusal, bodyLimit: Self.longBody) }
        switch route {
        case .call(let name):
            guard let translation = gateway.translation(of: name, target: head.target) else { return Admission(fields: fields, answer: Self.unknown) }
            return Admission(fields: fields, translation: translation)
        case .importFile: return Admission(fields: fields, bodyLimit: Self.fileBody)
        case .keysV2: return Admission(fields: fields, bodyLimit: settings.bodyLimitV2)
        case .decode: return Admission(fields: fields, bodyLimit: Self.longBody)
        case .entrance, .file, .about, .session, .cluster, .doctor, .leader, .top, .watches, .timeline, .defragment, .unknown:
            return Admission(fields: fields, bodyLimit: Self.shortBody)
        }
    }

    private func refusal(of head: borrowing RequestHead, _ route: ConsoleRoute, isSecure: Bool) -> PlainAnswer? {
        let (host, method) = (text(head.host), text(head.methodText))
        if let refusal = gateway.refusal(ofHostOf: head, isSecure: isSecure) { return refusal }
        if let refusal = rules.refusal(ofHost: host, isSecure: isSecure) { return refusal }
        if let refusal = rules.refusal(ofPage: head, isForFile: !route.isOfAPI) { return refusal }
        if route.isOfAPI, let refusal = rules.refusal(ofCaller: head) { return refusal }
        if route.isOfAPI, route != .about, route != .session, settings.sessions?.has(head.text(of: "x-etcd-console") ?? "") == false {
            return Failure.answer(GRPCCode.unauthenticated, "this page has no session: open the last address that etcdctl has printed")
        }
        guard route != .unknown else { return Self.unknown }
        guard route.methods.contains(method), !head.asksForWebSocket else {
            let allowed = route.methods.joined(separator: ", ")
            var answer = Failure.answer(GRPCCode.unimplemented, "this path takes \(allowed), not \(head.asksForWebSocket ? "a WebSocket" : method)")
            answer.status = 405
            answer.headers.append(("Allow", allowed))
            return answer
        }
        guard settings.isReadOnly, !Self.isRead(route, method) else { return nil }
        return Failure.answer(GRPCCode.permissionDenied, "this console is read-only")
    }

    private static func isRead(_ route: ConsoleRoute, _ method: String) -> Bool {
        switch route {
        case .entrance, .file, .about, .session, .decode, .cluster, .doctor, .top, .watches, .timeline: true
        case .call(let name): reads.contains(name)
        case .keysV2: method == "GET"
        case .leader, .defragment, .unknown: false
        case .importFile: false
        }
    }

    static var unknown: PlainAnswer { Failure.answer(GRPCCode.notFound, "the console's API has no such path") }

    private static func limit(_ bytes: Int) -> BodyLimit {
        BodyLimit(
            bytesMax: bytes, refusal: Failure.answer(GRPCCode.invalidArgument, "the request has more than \(bytes) bytes, the limit for this path"))
    }

    private func text(_ bytes: RawSpan) -> String { String(decoding: bytes.array, as: UTF8.self) }
}
