import CEtcdSystem
import CLMDB
import EtcdBase
import Glibc
import Synchronization

/// The address space that shows the file. LMDB cannot write beyond it, and cannot enlarge it under a transaction.
extension LMDBEnvironment {
    /// More than three quarters of it are in use.
    var isMapShort: Bool { pageCount * pageBytes > mapBytes / 4 * 3 }

    /// Under a limit on address space, this much stays for everything else.
    private static let spareBytes = 64 << 20

    /// Maps the file anew with twice the room, or with less if the process may not have so much. False if it may have none, or a reader is open.
    /// Requires that no other thread uses the store meanwhile.
    func enlargeMap() -> Bool {
        guard openReaders.load(ordering: .acquiring) == 0 else { return false }
        let page = Int(getpagesize())
        let steps = [1, 4, 16].map { (mapBytes / $0 + page - 1) / page * page }
        // A defragmentation needs a second map, so the long step must leave room for one.
        let step = steps.first { csystem_has_address_space($0 + Self.spareBytes + ($0 == steps[0] ? 2 * mapBytes : 0)) != 0 }
        guard let bytes = step.map({ mapBytes + $0 }) else { return false }
        view.withLock { view in
            view.mapped?.end()
            let code = unsafe mdb_env_set_mapsize(environment, bytes)
            // The old map is gone by then.
            if code != 0 { LastLine.format.withLock { $0 }("\(Self.failure(code, "mapping \(bytes) bytes", path: path, mapBytes: bytes))").end() }
            view = unsafe View(environment, path, descriptor, byteCount: bytes, pageBytes: pageBytes)
            mapStart.store(view.start, ordering: .relaxed)
        }
        return true
    }
}

extension BackendWriter {
    /// The address space of the database; 0 for one in memory.
    package var mapBytes: Int { environment?.mapBytes ?? 0 }

    /// `enlargeMap` is due.
    package var isMapShort: Bool { environment?.isMapShort ?? false }

    /// Somebody besides the `Backend` has a view of the database, so that `enlargeMap` has to wait.
    package var hasOtherReaders: Bool { environment?.openReaders.load(ordering: .relaxed) ?? 0 > 1 }

    /// To be called inside of `Backend.withoutReader`. False: there is no more address space, or a reader is open.
    package func enlargeMap() -> Bool { environment?.enlargeMap() ?? false }

    private var environment: LMDBEnvironment? { if case .lmdb(let store) = engine { store.environment } else { nil } }
}

extension Backend {
    /// Closes the view of the database while `body` runs, and goes on with one of what is committed by then.
    package mutating func withoutReader(_ body: () -> Void) {
        // After a defragmentation this changes to the file that the writer has.
        renew()
        switch reader {
        case .lmdb(let reader): reader.suspend(body)
        case .memory: body()
        }
        renew()
    }
}

extension Engine {
    /// Address space for a store that is made of a file of so many bytes, or that a tool changes a little.
    package static func mapBytes(forFileOf bytes: Int) -> Int { 3 * bytes + 64 << 20 }
}
