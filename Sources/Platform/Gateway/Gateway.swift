import EtcdBase
import EtcdHTTP
import EtcdWire

/// What the operator has decided about plain requests.
package struct GatewaySettings: Sendable {
    /// Whether JSON requests are served at all.
    package var isEnabled: Bool
    /// Origins of web pages that may send requests; empty: all.
    package var corsOrigins: [String]
    /// Host names under which requests without TLS may come; empty: all.
    package var hostWhitelist: [String]
    /// Of requests under `/v2/`.
    package var bodyLimitV2: BodyLimit?
    package var pageAccessV2: PageAccessV2
    /// Pages and host names that these do not name reach no path. Nil: only the settings above count, as in etcd.
    package var sites: SiteRules?
    /// The common name of a client's certificate is the user of its JSON requests.
    package var logsInByCertificate = false

    package init(
        isEnabled: Bool = true, corsOrigins: [String] = [], hostWhitelist: [String] = [], bodyLimitV2: BodyLimit? = nil,
        pageAccessV2: PageAccessV2 = .denied, sites: SiteRules? = nil
    ) {
        self.isEnabled = isEnabled
        self.corsOrigins = corsOrigins
        self.hostWhitelist = hostWhitelist
        self.bodyLimitV2 = bodyLimitV2
        self.pageAccessV2 = pageAccessV2
        self.sites = sites
    }
}

/// What web pages may do by the v2 API when `--cors` names no single origins. Origins that it names may read and write.
package enum PageAccessV2: Sendable {
    /// The API is on by default here, and not in etcd: that alone opens nothing to pages.
    case denied
    case read
    case readAndWrite

    /// `namesAllOrigins`: `--cors '*'` is given. `isV2Requested`: a flag asks for the v2 API.
    package init(namesAllOrigins: Bool, isV2Requested: Bool) { self = namesAllOrigins ? .readAndWrite : isV2Requested ? .read : .denied }
}

/// The JSON gateway: requests under `/v3/` stand for gRPC calls, as etcd's grpc-gateway maps them (gateway.tsv).
///
/// It knows paths, JSON and the rules for browsers, and nothing of what the calls do: any `GRPCService` may answer them. One for each
/// server, on its loop's thread.
package final class Gateway: RequestGate {
    private let rules: AccessRules
    private let isEnabled: Bool
    private let logsInByCertificate: Bool
    private let routes = RouteTable()
    private let bodyLimitV2: BodyLimit?

    package init(_ settings: GatewaySettings = GatewaySettings()) {
        rules = AccessRules(settings)
        isEnabled = settings.isEnabled
        logsInByCertificate = settings.logsInByCertificate
        bodyLimitV2 = settings.bodyLimitV2
    }

    package func admit(_ head: borrowing RequestHead, isSecure: Bool) -> Admission { admit(head, isSecure: isSecure, namedOrigin: nil) }

    /// `namedOrigin` counts as named if the settings name none: a proxy then goes by its members.
    package func admit(_ head: borrowing RequestHead, isSecure: Bool, namedOrigin: String?) -> Admission {
        let rules: AccessRules = rules.naming(namedOrigin)
        if let refusal = refusal(ofHostOf: head, isSecure: isSecure) ?? rules.refusal(ofForeignPage: head) { return Admission(answer: refusal) }
        if Gateway.isV2(head.target) { return admitV2(head) }
        let fields = rules.fields(for: head)
        if head.methodText.equals("OPTIONS") { return Admission(fields: fields, answer: PlainAnswer(status: 200)) }
        guard isEnabled, let name = RouteTable.name(head.target) else { return Admission(fields: fields) }
        guard let calls = routes.calls(name) else { return Admission(fields: fields, answer: Failure.answer(5, "Not Found")) }
        if head.asksForWebSocket {
            guard calls.route.kind != .unary else { return Admission(fields: fields, answer: Failure.answer(3, Gateway.noStream)) }
        } else {
            guard head.methodText.equals("POST") else { return Admission(fields: fields, answer: Failure.answer(12, "Method Not Allowed")) }
        }
        if let refusal = rules.refusal(ofPage: head) { return Admission(fields: fields, answer: refusal) }
        var admission: Admission = Admission(fields: fields, translation: calls.translation(bytesAreText: Gateway.wantsText(head.target)))
        admission.isOfCertificateOwner = logsInByCertificate && AccessRules.isOwnRequest(head)
        return admission
    }

    /// For a gate that has its own paths and rules, and also when JSON requests are not served. `name`: what would follow `/v3/`.
    package func translation(of name: String, target: RawSpan) -> (any CallTranslation)? {
        let name = Bytes(name)
        return routes.calls(name.span)?.translation(bytesAreText: Gateway.wantsText(target))
    }

    private static let noStream = "this call has a single response and does not support WebSocket: send it by POST"

    /// A request without TLS must name one of the allowed hosts.
    package func refusal(ofHostOf head: borrowing RequestHead, isSecure: Bool) -> PlainAnswer? {
        isSecure && head.text(of: "x-etcd-without-tls") == nil ? nil : rules.refusal(ofHostOf: head)
    }

    /// With this field, a proxy asks over TLS about a request that it has got without. It can only make a member stricter.
    package static let withoutTLSHeader: String = "X-Etcd-Without-TLS"

    /// For a gate that leaves all else to another server.
    package func refusal(ofForeignPage head: borrowing RequestHead, namedOrigin: String?) -> PlainAnswer? {
        rules.naming(namedOrigin).refusal(ofForeignPage: head)
    }

    /// The v2 API takes forms, which a browser sends for any page without asking.
    private func admitV2(_ head: borrowing RequestHead) -> Admission {
        let fields = rules.fieldsV2(for: head)
        if head.methodText.equals("OPTIONS") { return Admission(fields: fields, answer: PlainAnswer(status: 200)) }
        return Admission(fields: fields, answer: rules.refusal(ofWritingPage: head), bodyLimit: bodyLimitV2)
    }

    package static func isV2(_ target: RawSpan) -> Bool { target.byteCount >= 4 && target._extracting(unchecked: 0, count: 4).equals("/v2/") }

    /// The query says `text=1`, or the same in other words.
    private static func wantsText(_ target: RawSpan) -> Bool {
        var start = 0
        while start < target.byteCount, target.byte(at: start) != UInt8(ascii: "?") { start += 1 }
        guard start < target.byteCount else { return false }
        let query = String(decoding: target._extracting(unchecked: start + 1, count: target.byteCount - start - 1).array, as: UTF8.self)
        return query.split(separator: "&").contains { ["text=1", "text=true", "text"].contains($0) }
    }
}
