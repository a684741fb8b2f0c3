import EtcdBase

/// The first damage that reads of a store have met.
///
/// Reads do not mutate their reader. And a reader may be replaced by that of another file before somebody asks for its findings, so that these
/// are kept here.
package final class BackendDamage {
    package private(set) var fault: BackendError?
    /// Whether there is one. Each turn asks several times, and no access to it can overlap another.
    @exclusivity(unchecked) private var uncheckedIsFound = false
    var isFound: Bool { unsafe uncheckedIsFound }

    func note(_ fault: @autoclosure () -> BackendError) {
        guard !isFound else { return }
        self.fault = fault()
        unsafe uncheckedIsFound = true
    }
}

extension Backend {
    /// What the first read that met damage has found, or nil.
    package var fault: BackendError? { damage.fault }

    /// Whether `fault` is set.
    package var isDamaged: Bool { damage.isFound }

    /// For a reader that knows more than the store does: the row of a revision that must be there is missing, or it is not what was written.
    package func noteDamaged(_ revision: Revision) {
        damage.note(.corrupt(path: engine.path, reason: "the row of revision \(revision.main).\(revision.sub) is missing or malformed"))
    }
}
