import EtcdBase
import EtcdHTTP

/// Gives each plain request to its route, and refuses those that have none. Loop's thread.
package final class PageService: HTTPService {
    private var whole: [String: HTTPRoute] = [:]
    private var beginnings: [(path: String, route: HTTPRoute)] = []
    private let notFoundText: String
    private let onClosed: (StreamHandle) -> Void
    /// Set once: the server needs its services first.
    package unowned var server: HTTPServer!

    /// `onClosed`: a client has left before its answer was complete.
    package init(_ routes: [HTTPRoute], notFoundText: String = PageReply.notFoundText, onClosed: @escaping (StreamHandle) -> Void = { _ in }) {
        self.notFoundText = notFoundText
        self.onClosed = onClosed
        for route in routes {
            if route.path.hasSuffix("/*") { beginnings.append((String(route.path.dropLast()), route)) } else { whole[route.path] = route }
        }
        beginnings = beginnings.ordered { $0.path.utf8.count > $1.path.utf8.count }
    }

    /// A whole path comes first, then the longest beginning.
    package func route(_ path: String) -> HTTPRoute? { whole[path] ?? beginnings.first { path.hasPrefix($0.path) }?.route }

    package func request(_ stream: StreamHandle, _ request: HTTPRequest) {
        let reply = PageReply(stream, server)
        guard let route = route(request.path) else { return reply.sendText(404, notFoundText) }
        guard route.methods.isEmpty || route.methods.contains(request.method) else {
            return reply.sendText(405, "Method Not Allowed\n", [("Allow", route.methods.filter { $0 != "HEAD" }.joined(separator: ", "))])
        }
        route.answer(request, reply)
    }

    package func requestClosed(_ stream: StreamHandle) { onClosed(stream) }

    package func responseWritable(_ stream: StreamHandle) {}
}
