import EtcdBase
import EtcdSystem

/// Where the keys are kept. It fills a `MetadataStore`. Loop's thread.
protocol MetadataBackend: AnyObject {
    /// Calls `done` once: with nil when the store shows the write, or with why it does not.
    func perform(_ write: ManageWrite, _ done: @escaping (MetadFailure?) -> Void)
    /// How much longer than usual the backend may leave its data unconfirmed, because there is so much of it.
    var allowance: Interval { get }
    /// Why the backend cannot read its data, if an operator has to fix that.
    var fault: String? { get }
    func close()
}

/// The backend `local`: the store itself has the only copy.
final class MemoryBackend: MetadataBackend {
    private let store: MetadataStore
    let allowance = Interval.zero
    let fault: String? = nil

    /// Versions begin at the time in milliseconds, so that those of an earlier process are older.
    init(_ store: MetadataStore) {
        self.store = store
        store.load([], at: max(1, Clock.wallNanoseconds / 1_000_000), freshAt: .distantFuture)
    }

    func perform(_ write: ManageWrite, _ done: @escaping (MetadFailure?) -> Void) {
        let gone = write.cleared.flatMap(store.state.tree(of: write.space).keys).map(\.bytes).filter { write.puts[$0] == nil }
        let changes =
            write.puts.map { MetadataChange(space: write.space, key: $0.key, kind: .put($0.value)) }
            + gone.map { MetadataChange(space: write.space, key: $0, kind: .delete) }
        if !changes.isEmpty { store.apply(changes, at: store.version + 1) }
        done(nil)
    }

    func close() {}
}
