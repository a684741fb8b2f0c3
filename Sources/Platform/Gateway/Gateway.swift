import EtcdBase
import EtcdHTTP
import EtcdWire

/// What the operator has decided about plain requests.
package struct GatewaySettings: Sendable {
    /// Whether JSON requests are served at all.
    package var isEnabled: Bool
    package var sites: SiteRules
    /// Of requests under `/v2/`.
    package var bodyLimitV2: BodyLimit?
    /// The common name of a client's certificate is the user of its JSON requests.
    package var logsInByCertificate = false

    package init(isEnabled: Bool = true, sites: SiteRules = SiteRules(), bodyLimitV2: BodyLimit? = nil) {
        self.isEnabled = isEnabled
        self.sites = sites
        self.bodyLimitV2 = bodyLimitV2
    }
}

/// The JSON gateway: requests under `/v3/` stand for gRPC calls, as etcd's grpc-gateway maps them (gateway.tsv).
///
/// It knows paths, JSON and CORS, and nothing of what the calls do: any `GRPCService` may answer them. One for each
/// server, on its loop's thread.
package final class Gateway: RequestGate {
    package let sites: SiteRules
    private let fieldsForAll: ResponseFields = Gateway.corsFields("*")
    private let isEnabled: Bool
    private let logsInByCertificate: Bool
    private let routes = RouteTable()
    private let bodyLimitV2: BodyLimit?

    package init(_ settings: GatewaySettings = GatewaySettings()) {
        sites = settings.sites
        isEnabled = settings.isEnabled
        logsInByCertificate = settings.logsInByCertificate
        bodyLimitV2 = settings.bodyLimitV2
    }

    package func admit(_ head: borrowing RequestHead, isSecure: Bool) -> Admission { admit(head, isSecure: isSecure, sites) }

    /// `sites`: in place of those of the settings, for a proxy that goes by its members.
    package func admit(_ head: borrowing RequestHead, isSecure: Bool, _ sites: SiteRules) -> Admission {
        if let refusal = refusal(ofHostOf: head, isSecure: isSecure) ?? sites.refusal(ofBrowser: head, isSecure: isSecure) {
            return Admission(answer: refusal)
        }
        let fields: ResponseFields? = corsFields(for: head, sites)
        if head.methodText.equals("OPTIONS") {
            return Admission(fields: fields, answer: PlainAnswer(status: 200, headers: sites.origins == nil ? [(Self.allOriginsHeader, "1")] : []))
        }
        if Gateway.isV2(head.target) { return Admission(fields: fields, bodyLimit: bodyLimitV2) }
        guard isEnabled, let name = RouteTable.name(head.target) else { return Admission(fields: fields) }
        guard let calls = routes.calls(name) else { return Admission(fields: fields, answer: Failure.answer(5, "Not Found")) }
        if head.asksForWebSocket {
            guard calls.route.kind != .unary else { return Admission(fields: fields, answer: Failure.answer(3, Gateway.noStream)) }
        } else {
            guard head.methodText.equals("POST") else { return Admission(fields: fields, answer: Failure.answer(12, "Method Not Allowed")) }
        }
        var admission: Admission = Admission(fields: fields, translation: calls.translation(bytesAreText: Gateway.wantsText(head.target)))
        admission.isOfCertificateOwner = logsInByCertificate && RequestSource.isOfConnectionOwner(head)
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
        isSecure && head.text(of: "x-etcd-without-tls") == nil ? nil : sites.refusal(ofUnlistedHost: head)
    }

    /// With this field, a proxy asks over TLS about a request that it has got without. It can only make a member stricter.
    package static let withoutTLSHeader: String = "X-Etcd-Without-TLS"

    /// Tells a proxy that `--cors '*'` was given. Upstream etcd allows all origins without being asked to.
    package static let allOriginsHeader: String = "X-Etcd-All-Origins"

    /// What tells a browser that the page which sends the request may read the response (http.tsv).
    private func corsFields(for head: borrowing RequestHead, _ sites: SiteRules) -> ResponseFields? {
        guard let origins = sites.origins else { return fieldsForAll }
        guard !origins.isEmpty, let origin = head.text(of: "origin"), origins.contains(origin) else { return nil }
        return Self.corsFields(origin)
    }

    private static func corsFields(_ origin: String) -> ResponseFields {
        ResponseFields([
            ("Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE"), ("Access-Control-Allow-Origin", origin),
            ("Access-Control-Allow-Headers", "accept, content-type, authorization"),
        ])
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
