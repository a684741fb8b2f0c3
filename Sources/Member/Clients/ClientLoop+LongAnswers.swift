import Base
import Cluster
import HTTP
import Platform
import Replica

/// Answers of unary calls that the replica sends in parts: it makes the next one when the client has taken most of the last.
extension ClientLoop {
    func begin(_ stream: StreamHandle, length: Int, _ part: Bytes) {
        precondition(part.count < length, "a message of one part is no long one")
        guard !server.isPlainRequest(stream) else {
            // No page asks for so much.
            continuation(of: stream)?(.failure(code: 8, text: "the answer is too long"))
            return add(stream, .answerDropped)
        }
        guard let queued = server.beginResponse(stream, length: length, part) else { return add(stream, .answerDropped) }
        bytesToCome[stream] = length - part.count
        // With lowered bounds a connection has few calls served at a time. One that is read slowly must not take the place of another.
        if server.limits.scarceMemory != nil { server.setAside(stream) }
        if queued <= server.limits.streamHighWater { add(stream, .partTaken) }
    }

    func add(_ stream: StreamHandle, _ part: Bytes) {
        // Nil: the client left while the part was on its way.
        guard let before = bytesToCome.removeValue(forKey: stream) else { return }
        let left = before - part.count
        guard let queued = server.continueResponse(stream, part, isLast: left == 0) else { return add(stream, .answerDropped) }
        guard left > 0 else { return }
        bytesToCome[stream] = left
        if queued <= server.limits.streamHighWater { add(stream, .partTaken) }
    }
}
