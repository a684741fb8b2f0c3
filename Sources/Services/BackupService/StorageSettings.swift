import CommandLine
import EtcdBase
import EtcdSystem
import Glibc
import Offline

/// Where backups are kept, from flags and environment variables.
struct StorageSettings: Sendable {
    enum Place: Sendable {
        case folder(String)
        case bucket(Bucket)
    }

    let place: Place
    /// For snapshots that are not verified yet. They are plain, so this is never in the folder of encrypted backups.
    let workDirectory: String
    /// The name of this service's own folder in `workDirectory`.
    let workName: String

    var isFolder: Bool { if case .folder = place { true } else { false } }

    /// As `--to` names it.
    var label: String {
        switch place {
        case .folder(let path): path
        case .bucket(let bucket): "s3://\(bucket.name)/\(bucket.prefix)"
        }
    }

    struct Bucket: Sendable {
        var name: String
        /// Before the names of all backups: empty, or with a slash at its end.
        var prefix: String
        var partBytes: Int
        /// These four are the flags. What they leave open comes from `AWSConfiguration`.
        var endpoint: Setting?
        var region: Setting?
        var addressingStyle: Setting?
        var authorities: Setting?
        var environment: AWSEnvironment
    }

    static let flags: [CommandFlag] = [
        CommandFlag("to", nil, .string, "", "where backups are kept: a folder, or s3://bucket/prefix; each cluster should have its own"),
        CommandFlag(
            "s3-endpoint", nil, .string, "",
            "URL of an S3-compatible service; defaults to AWS_ENDPOINT_URL, the profile's endpoint, or Amazon S3"),
        CommandFlag("s3-region", nil, .string, "", "region of the bucket; defaults to AWS_REGION, the profile's region, or us-east-1"),
        CommandFlag(
            "s3-addressing-style", nil, .string, "",
            "virtual (bucket in the host name), path (bucket in the URL path), or auto (virtual only for Amazon)"),
        CommandFlag("s3-cacert", nil, .string, "", "CA file for verifying the certificate of --s3-endpoint; defaults to AWS_CA_BUNDLE"),
        CommandFlag("s3-part-mib", nil, .uint, "256", "upload larger backups in parts of this many MiB"),
        CommandFlag(
            "work-dir", nil, .string, "",
            "directory for trial restores, with space for two snapshots; defaults to --to, or to TMPDIR for s3:// and encrypted backups"),
    ]

    /// Requires flags that have been completed from the environment.
    init(_ flags: CommandFlags, environment: [(name: String, value: String)], isEncrypted: Bool) throws(UsageError) {
        let text = flags.text("to")
        guard !text.isEmpty else { throw UsageError("--to is missing: name a folder for the backups, or s3://bucket/prefix", status: 2) }
        let isFolder = !text.contains("://")
        // A folder that has such a name is in use already.
        if isFolder, let first = text.split(separator: "/").first, Files.stamp(String(first)) == nil, !text.hasPrefix("/") {
            if first == "~" { throw BackupSettings.mistake("to", text, "the shell has not expanded the ~; write $HOME instead") }
            if first.lowercased().hasPrefix("s3:") { throw BackupSettings.mistake("to", text, "a bucket is written s3://bucket/prefix") }
        }
        place = isFolder ? .folder(text) : .bucket(try Bucket(text, flags, environment))
        let temporary: String = environment.first { $0.name == "TMPDIR" && !$0.value.isEmpty }?.value ?? "/tmp"
        let wanted: String = flags.text("work-dir").isEmpty && isFolder ? text : flags.text("work-dir")
        let isTemporary: Bool = wanted.isEmpty || isEncrypted && isFolder && PathText.isInside(wanted, text)
        if isTemporary { try Variables.checkDirectory(temporary, namedBy: "TMPDIR") }
        workDirectory = isTemporary ? temporary : wanted
        guard !isEncrypted || !isFolder || !PathText.isInside(workDirectory, text) else {
            throw BackupSettings.mistake("to", text, "it would hold plain copies in \(temporary); give a --work-dir outside of it")
        }
        // The temporary directory is shared with the services of other clusters and users.
        let owner: [UInt8] = Array("\(getuid()) \(isFolder ? PathText.absolute(text) : text)".utf8)
        workName = WorkDirectory.name + (isTemporary ? "-" + String(CRC32C.checksum(owner.rawSpan), radix: 16) : "")
    }

    /// Reads the files with credentials and settings anew, since they are replaced while the service runs.
    func open(logger: Logger) throws(BackupFailure) -> any BackupStorage {
        switch place {
        case .folder(let path): BackupFolder(path)
        case .bucket(let bucket): try S3Bucket(bucket, workDirectory: workDirectory, logger: logger)
        }
    }
}

extension StorageSettings.Bucket {
    init(_ place: String, _ flags: CommandFlags, _ environment: [(name: String, value: String)]) throws(UsageError) {
        guard place.hasPrefix("s3://") else { throw BackupSettings.mistake("to", place, "must be a folder or s3://bucket/prefix") }
        let parts = place.dropFirst(5).split(separator: "/").map(String.init)
        guard let name = parts.first, !place.hasPrefix("s3:///") else {
            throw BackupSettings.mistake("to", place, "names no bucket; write s3://bucket/prefix")
        }
        guard !name.hasPrefix("arn:") else {
            throw BackupSettings.mistake("to", place, "ARNs are not supported; name the bucket, or the alias of the access point")
        }
        let partMiB = flags.uint("s3-part-mib")
        guard (5...5120).contains(partMiB) else {
            throw BackupSettings.mistake("s3-part-mib", flags.text("s3-part-mib"), "must be from 5 to 5120, which are S3's own limits")
        }
        func flag(_ name: String) -> Setting? { flags.text(name).isEmpty ? nil : Setting(flags.text(name), from: "--" + name) }
        self.init(
            name: name, prefix: parts.dropFirst().map { $0 + "/" }.joined(), partBytes: Int(partMiB) << 20, endpoint: flag("s3-endpoint"),
            region: flag("s3-region"), addressingStyle: flag("s3-addressing-style"), authorities: flag("s3-cacert"),
            environment: AWSEnvironment(environment))
        // Files may be mended while the service runs. A mistake in a flag or a variable ends it at once.
        do throws(BackupFailure) {
            if let url = endpoint ?? self.environment["AWS_ENDPOINT_URL_S3"] ?? self.environment["AWS_ENDPOINT_URL"] { _ = try url.webAddress() }
            _ = try addressingStyle?.choice(of: "auto", "virtual", "path")
        } catch { throw UsageError(error.description, status: 2) }
    }
}
