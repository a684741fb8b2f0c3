import EtcdBase
import EtcdHTTP

/// The encoded answers since the store last changed, by the request as it was written. Loop's thread.
struct AnswerCache {
    struct Key: Hashable {
        private let host: String
        private let target: String
        private let accept: String

        /// Nil unless the target is ASCII: strings with other characters can be equal although their bytes differ.
        init?(_ host: String, _ request: HTTPRequest) {
            guard request.target.utf8.allSatisfy({ $0 < 0x80 }) else { return nil }
            (self.host, target, accept) = (host, request.target, AnswerFormat.accept(of: request))
        }

        fileprivate var bytes: Int { target.utf8.count + accept.utf8.count + 256 }
    }

    private let bytesMax: Int
    private var answers: [Key: EncodedAnswer] = [:]
    private var bytes = 0
    private var generation: UInt64 = 0

    init(bytesMax: Int) { self.bytesMax = bytesMax }

    func answer(for key: Key, generation: UInt64) -> EncodedAnswer? { generation == self.generation ? answers[key] : nil }

    /// A full cache begins again.
    mutating func keep(_ answer: EncodedAnswer, for key: Key, generation: UInt64) {
        let size = key.bytes + answer.body.count
        guard size <= bytesMax else { return }
        if generation != self.generation || bytes + size > bytesMax { (answers, bytes, self.generation) = ([:], 0, generation) }
        answers[key] = answer
        bytes += size
    }
}
