import CLMDB

/// The release of the LMDB library. Its pages are also read and written here without it (`LMDBFormat`), which no release promises to allow. So only
/// those are used with which `Tests/Core/StorageTests` has passed.
struct LMDBVersion: Equatable, CustomStringConvertible {
    var major: Int32
    var minor: Int32
    var patch: Int32

    /// Of Debian 12, and of Debian 13 and Ubuntu 24.04.
    static let tested = [LMDBVersion(major: 0, minor: 9, patch: 24), LMDBVersion(major: 0, minor: 9, patch: 31)]

    /// Of the library that this process has loaded, which may be another than it was compiled with.
    static let linked: LMDBVersion = {
        var (major, minor, patch): (Int32, Int32, Int32) = (0, 0, 0)
        unsafe _ = mdb_version(&major, &minor, &patch)
        return LMDBVersion(major: major, minor: minor, patch: patch)
    }()

    var description: String { "\(major).\(minor).\(patch)" }

    /// To be called before a store is opened or made.
    func checkIsTested(for path: String) throws(BackendError) {
        guard !Self.tested.contains(self) else { return }
        let known = Self.tested.map(\.description).joined(separator: " or ")
        throw .system(
            path: path, operation: "opening",
            reason: "this program has LMDB \(self), with which it was not tested; build it with LMDB \(known), as docker/Dockerfile does")
    }
}
