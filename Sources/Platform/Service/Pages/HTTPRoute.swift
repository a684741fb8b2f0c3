import EtcdBase
import EtcdHTTP
import EtcdSystem

/// One path of the plain HTTP interface, and what answers it. Loop's thread.
package struct HTTPRoute {
    /// Answers the request, now or later.
    package typealias Answer = (HTTPRequest, PageReply) -> Void

    /// The whole path, or what it begins with where it ends in `/*`.
    package let path: String
    /// Empty: the answer decides.
    let methods: [String]
    let answer: Answer

    package init(_ path: String, methods: [String] = ["GET", "HEAD"], _ answer: @escaping Answer) {
        self.path = path
        self.methods = methods
        self.answer = answer
    }

    package static func metrics(_ registry: MetricsRegistry, methods: [String] = ["GET", "HEAD"], updating update: @escaping () -> Void = {})
        -> HTTPRoute
    {
        HTTPRoute("/metrics", methods: methods) { _, reply in
            update()
            reply.send(200, MetricsRegistry.contentType, Bytes(registry.exposition()))
        }
    }

    /// `/faults` fails while the service has a problem that only an operator can fix, such as a rejected login. It passes during an outage of
    /// the cluster, which the service survives by retrying.
    package static func faults(_ fault: @escaping () -> String?) -> HTTPRoute {
        HTTPRoute("/faults") { _, reply in
            let fault: String? = fault()
            reply.sendText(fault == nil ? 200 : 503, (fault ?? "ok") + "\n")
        }
    }

    /// The pages of any service: `/metrics`; `/livez`, which `etcd healthcheck` asks; and `/health`, which fails while there is a `complaint`.
    package static func standard(_ registry: MetricsRegistry, complaint: @escaping () -> String?) -> [HTTPRoute] {
        [
            metrics(registry, methods: []),
            HTTPRoute("/livez", methods: []) { _, reply in reply.send(200, "text/plain; charset=utf-8", Bytes("ok\n")) },
            HTTPRoute("/health", methods: []) { _, reply in
                let complaint = complaint()
                var text = ByteBuffer()
                text.append("{\"health\":\"\(complaint == nil)\",\"reason\":")
                text.append(jsonString: complaint ?? "")
                text.append("}\n")
                reply.send(complaint == nil ? 200 : 503, "application/json", Bytes(text.freeze()))
            },
        ]
    }
}
