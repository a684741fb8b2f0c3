import ConfdTemplates
import EtcdSystem

/// The backend `etcd`, which is the v2 API in confd 0.16 and the v3 API in later versions. The two have separate keys. Loop's thread.
///
/// Decides for the API that has keys of the resources, once. If both have, it refuses to guess. While neither has, it watches both.
final class EitherKeySource: KeySource {
    private typealias Finding = Result<Bool, ConfdError>

    private let v2: HTTPKeySource
    private let v3: V3KeySource
    /// As confd 0.16: it takes v2 if both have keys, and fails while v2 lacks them.
    private let prefersV2: Bool
    private let logger: Logger
    private var chosen: (any KeySource)?
    private var paths: Set<KeysPath> = []
    private var listener: KeysListener?
    private var hasWarned = false

    init(v2: HTTPKeySource, v3: V3KeySource, prefersV2: Bool, _ logger: Logger) {
        (self.v2, self.v3, self.prefersV2, self.logger) = (v2, v3, prefersV2, logger)
    }

    func close() {
        v2.close()
        v3.close()
    }

    func use(_ paths: Set<KeysPath>, listener: KeysListener?) {
        (self.paths, self.listener) = (paths, listener)
        for source in [v2, v3] as [any KeySource] { source.use(paths, listener: chosen == nil || chosen === source ? listener : nil) }
    }

    func read(_ wanted: [KeysPath], _ done: @escaping Done) { read(wanted, isRepeated: false, done) }

    private func read(_ wanted: [KeysPath], isRepeated: Bool, _ done: @escaping Done) {
        if let chosen { return chosen.read(wanted, done) }
        let all = KeysPath.outermost(paths + wanted)
        v2.read(all) { [self] old in
            if case .failure(let error) = old, error.description.hasSuffix(TreeDialect.notServed) {
                return choose(v3, because: "the nodes do not serve the v2 API", wanted, done)
            }
            v3.read(all) { [self] new in
                // An empty directory is a sign of use too.
                let isInV2 = old.map { found in !found.entries.isEmpty || all.contains { $0 != KeysPath("/") && !found.absent.contains($0) } }
                decide(isInV2, new.map { !$0.entries.isEmpty }, wanted, isRepeated: isRepeated, done)
            }
        }
    }

    private func decide(_ isInV2: Finding, _ isInV3: Finding, _ wanted: [KeysPath], isRepeated: Bool, _ done: @escaping Done) {
        switch (isInV2, isInV3) {
        case (.success(true), .success(false)): choose(v2, because: "only the v2 API has keys of the resources", wanted, done)
        case (.success(false), .success(true)): choose(v3, because: "only the v3 API has keys of the resources", wanted, done)
        case (.success(true), .success(true)) where prefersV2:
            choose(v2, because: "both APIs have keys, and confd 0.16 reads v2", isSure: false, wanted, done)
        case (.success(false), .success(false)) where prefersV2: v2.read(wanted, done)
        case (.success(true), .success(true)): done(Self.undecided("both the v2 API and the v3 API have keys of the resources"))
        case (.success(false), .success(false)): readNothing(done)
        case (.failure(let first), .failure(let second)): done(.failure(ConfdError("\(second); \(first)")))
        // One failure may be that of a moment.
        case _ where !isRepeated: read(wanted, isRepeated: true, done)
        case (.success(true), .failure(let error)): choose(v2, because: "it has keys, and the other fails: \(error)", isSure: false, wanted, done)
        case (.failure(let error), .success(true)): choose(v3, because: "it has keys, and the other fails: \(error)", isSure: false, wanted, done)
        case (.success(false), .failure(let error)), (.failure(let error), .success(false)):
            done(Self.undecided("one API has no keys of the resources, and the other fails: \(error)"))
        }
    }

    /// Without keys, later versions render the file, and 0.16 leaves it as it is. Other keys in the v2 API speak for a user of 0.16.
    private func readNothing(_ done: @escaping Done) {
        v2.fetch(KeysPath("/")) { [self] outcome in
            guard (try? outcome.get())?.entries.isEmpty == true else { return done(Self.undecided("neither API has keys of the resources")) }
            if !hasWarned {
                logger.warn("neither the v2 API nor the v3 API has keys for the resources; the first API that gets such keys will be used")
            }
            hasWarned = true
            done(.success(KeysReading()))
        }
    }

    private static func undecided(_ reason: String) -> Result<KeysReading, ConfdError> {
        .failure(ConfdError("the backend etcd can mean two key spaces, and \(reason); give --backend etcdv2 or --backend etcdv3"))
    }

    private func choose(_ source: any KeySource, because reason: String, isSure: Bool = true, _ wanted: [KeysPath], _ done: @escaping Done) {
        if chosen == nil {
            let text = "the backend etcd is taken as \(source === v2 ? "etcdv2" : "etcdv3")"
            if isSure { logger.info(text, ["reason": .string(reason)]) } else { logger.warn(text, ["reason": .string(reason)]) }
            chosen = source
            use(paths, listener: listener)
            if source === v2 { v3.close() }
        }
        read(wanted, done)
    }
}
