import Archives
import CommandLine
import EtcdBase
import EtcdSystem
import Offline
import TextFormats

/// Reads stored files back, unpacks and checks them. `fetch` and `list --verify` both use it, and so find the same. Damage is a failure with the
/// reason `verification`.
struct BackupReader {
    private let storage: any BackupStorage
    private var identities: [AgeIdentity] = []
    private var showsProgress = false

    /// For the service, which has no private key.
    init(_ storage: any BackupStorage) { self.storage = storage }

    /// For a command. `identity`: the file with the private key, or empty.
    init(_ storage: any BackupStorage, identity: String) throws(BackupFailure) {
        (self.storage, showsProgress) = (storage, true)
        do throws(ArchiveError) { if !identity.isEmpty { identities = try AgeIdentity.load(path: identity) } } catch {
            throw BackupFailure(.storage, "--identity: \(error)")
        }
    }

    func canOpen(_ name: String) -> Bool { !name.hasSuffix(".age") || !identities.isEmpty }

    func checkIdentity(for name: String) throws(BackupFailure) {
        guard !canOpen(name) else { return }
        throw BackupFailure(.storage, "\(name) is encrypted; name the file with its private key with --identity or ETCD_BACKUP_IDENTITY")
    }

    /// Replaces the content of `copy` by the plain snapshot. `scratch` is a directory for files that go with this process.
    func load(_ backup: Backup, into copy: BackupCopy, scratch: String) throws(BackupFailure) {
        try checkIdentity(for: backup.name)
        try copy.empty()
        if backup.suffix.isEmpty {
            try storage.fetch(backup, into: copy)
        } else {
            let packed = try BackupCopy.unnamed(in: scratch)
            defer { withExtendedLifetime(packed) {} }
            try storage.fetch(backup, into: packed)
            var bar = ProgressBar("unpacking")
            defer { bar.interrupt() }
            do throws(ArchiveError) {
                try Unpacking(identities: identities).unpack(file: packed.path, into: copy.file) { done, all in
                    if showsProgress { bar.update(done, of: all) { GoText.size(UInt64($0)) } }
                }
            } catch { throw failure(backup.name, error, error.description.replacing(packed.path, with: "it")) }
            try BackupFailure.reporting { () throws(FileError) in try copy.file.sync() }
        }
        do throws(ToolError) { try SnapshotInput.checkDigest(of: copy.file) { _ in true } } catch {
            throw damage(backup.name, "it does not end with the SHA-256 of its content")
        }
    }

    /// What a restore of a loaded backup would refuse although it has its digest, and whether it is the one that its name says.
    func checkContent(of backup: Backup, in copy: BackupCopy) throws(BackupFailure) {
        let revision: Int64
        do throws(ToolError) {
            try SnapshotCheck.checkContent(of: copy.path, name: "it")
            revision = try SnapshotOutline(copy.path).revision
        } catch { throw BackupFailure(.verification, "\(backup.name) cannot be restored: \(error.description.replacing(copy.path, with: "it"))") }
        guard revision == backup.revision else { throw damage(backup.name, "it has revision \(revision)") }
    }

    /// The unpacked and checked file. Nil if it is encrypted, there is no key, and it has its checksum.
    func read(_ file: ChangeFile) throws(BackupFailure) -> [UInt8]? {
        let stored = try storage.read(file)
        guard file.matches(stored) else { throw damage(file.name, "it does not have the length and checksum in its name") }
        guard canOpen(file.name) else { return nil }
        let bytes: [UInt8]
        do throws(ArchiveError) { bytes = try Unpacking(identities: identities).unpack(stored.array, bytesMax: ChangeRecords.fileBytesMax) } catch {
            throw failure(file.name, error, error.description)
        }
        do throws(ToolError) { try ChangeRecords.check(bytes.rawSpan, file.header) } catch { throw damage(file.name, error.description) }
        return bytes
    }

    private func failure(_ name: String, _ error: ArchiveError, _ text: String) -> BackupFailure {
        error.lacksIdentity || error.file != nil ? BackupFailure(.storage, "\(name) cannot be unpacked: \(text)") : damage(name, text)
    }

    private func damage(_ name: String, _ reason: String) -> BackupFailure {
        BackupFailure(.verification, "\(name) in \(storage.place) has been damaged since it was made: \(reason)")
    }
}
