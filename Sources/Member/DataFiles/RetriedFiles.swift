import EtcdBase
import EtcdSystem

/// Small files whose writes are repeated until they succeed: a full disk is no reason to refuse a peer. Owned by the peer thread.
package final class RetriedFiles {
    private let logger: Logger
    private var unsaved: [String: String] = [:]
    private var nextTry: Instant = .distantFuture

    package init(logger: Logger) { self.logger = logger }

    package func replace(_ path: String, with text: String) {
        let hasFailed: Bool = unsaved.removeValue(forKey: path) != nil
        do throws(FileError) { try Files.replace(path, with: Bytes(text)) } catch {
            (unsaved[path], nextTry) = (text, Clock.now + .seconds(1))
            if !hasFailed {
                logger.warn("failed to save a file; retrying every second", ["path": .string(path), "error": .error(error)])
            }
        }
    }

    package func retry(now: Instant) {
        guard nextTry <= now else { return }
        nextTry = .distantFuture
        for (path, text) in unsaved { replace(path, with: text) }
    }
}
