import EtcdBase
import EtcdHTTP
import Replica

/// Answers of unary calls that the replica sends in parts: it makes the next one when the client has taken most of the last. Loop's thread.
final class PartedAnswers {
    private let link: ReplicaLink
    private var bytesToCome: [StreamHandle: Int] = [:]

    init(_ link: ReplicaLink) { self.link = link }

    private var server: HTTPServer { link.server }

    func has(_ stream: StreamHandle) -> Bool { !bytesToCome.isEmpty && bytesToCome[stream] != nil }

    /// False: no answer of this call had begun.
    @discardableResult
    func forget(_ stream: StreamHandle) -> Bool { !bytesToCome.isEmpty && bytesToCome.removeValue(forKey: stream) != nil }

    func begin(_ stream: StreamHandle, length: Int, _ part: Bytes) {
        precondition(part.count < length, "a message of one part is no long one")
        guard let queued = server.beginResponse(stream, length: length, part) else { return link.signal(stream, .answerDropped) }
        bytesToCome[stream] = length - part.count
        // With lowered bounds a connection has few calls served at a time. One that is read slowly must not take the place of another.
        if server.limits.scarceMemory != nil { server.setAside(stream) }
        if queued <= server.limits.streamHighWater { link.signal(stream, .partTaken) }
    }

    func add(_ stream: StreamHandle, _ part: Bytes) {
        // Nil: the client left while the part was on its way.
        guard let before = bytesToCome.removeValue(forKey: stream) else { return }
        let left = before - part.count
        guard let queued = server.continueResponse(stream, part, isLast: left == 0) else { return link.signal(stream, .answerDropped) }
        guard left > 0 else { return }
        bytesToCome[stream] = left
        if queued <= server.limits.streamHighWater { link.signal(stream, .partTaken) }
    }
}
