import EtcdBase
import EtcdHTTP
import EtcdSystem
import Offline

/// Backups as objects of a bucket. An object appears when all of it has come, so that an interrupted upload leaves no backup.
final class S3Bucket: BackupStorage {
    private let settings: StorageSettings.Bucket
    private let client: S3Client
    /// Files of changes pass through it.
    private let workDirectory: String
    var place: String { "s3://\(settings.name)/\(settings.prefix)" }

    init(_ settings: StorageSettings.Bucket, workDirectory: String, logger: Logger) throws(BackupFailure) {
        self.settings = settings
        self.workDirectory = workDirectory
        client = try S3Client(settings, logger: logger)
    }

    private func key(_ backup: Backup) -> String { settings.prefix + backup.name }

    /// A bucket has settings that its owner chooses, so it has to be there.
    func prepare() {}

    func list() throws(BackupFailure) -> [Backup] { try catalogue().backups }

    func catalogue() throws(BackupFailure) -> Catalogue {
        let all = try objects(in: settings.prefix)
        func inside(_ folder: String) -> [(name: String, bytes: Int)] {
            all.filter { $0.name.hasPrefix(folder + "/") }.map { (String($0.name.dropFirst(folder.count + 1)), $0.bytes) }
        }
        return Catalogue(
            backups: all.compactMap { Backup(name: $0.name, bytes: $0.bytes) }.ordered { $0.name < $1.name },
            files: inside(ChangeFile.folder).compactMap { ChangeFile(name: $0.name, bytes: $0.bytes) },
            marks: inside(HistoryBreak.folder).compactMap { HistoryBreak(name: $0.name) })
    }

    private func objects(in prefix: String) throws(BackupFailure) -> [(name: String, bytes: Int)] {
        var listing: S3Listing = S3Listing(prefix: prefix, place: place)
        var token: String?
        repeat {
            let query = [("list-type", "2"), ("prefix", prefix)] + (token.map { [("continuation-token", $0)] } ?? [])
            token = try listing.add(page: try client.send(S3Client.Request("GET", "", query)).text[...])
        } while token != nil
        return listing.objects
    }

    func store(_ path: String, as backup: Backup) throws(BackupFailure) {
        if backup.bytes > settings.partBytes { return try storeInParts(path, backup) }
        var request = S3Client.Request("PUT", key(backup))
        request.upload = S3Exchange.Upload(path: path, offset: 0, count: backup.bytes)
        _ = try client.send(request)
    }

    func remove(_ backup: Backup) throws(BackupFailure) { _ = try client.send(S3Client.Request("DELETE", key(backup))) }

    func fetch(_ backup: Backup, into copy: BackupCopy) throws(BackupFailure) {
        var request = S3Client.Request("GET", key(backup))
        request.target = copy
        _ = try client.send(request)
    }

    // MARK: Changes

    private var changes: String { "\(settings.prefix)\(ChangeFile.folder)/" }

    func listChanges() throws(BackupFailure) -> [ChangeFile] { try objects(in: changes).compactMap { ChangeFile(name: $0.name, bytes: $0.bytes) } }

    func store(_ bytes: [UInt8], as file: ChangeFile) throws(BackupFailure) { try put(bytes, at: changes + file.name) }

    private func put(_ bytes: [UInt8], at key: String) throws(BackupFailure) {
        try BackupFailure.reporting { () throws(FileError) in try Files.makeDirectories(workDirectory) }
        let copy = try BackupCopy.unnamed(in: workDirectory)
        defer { withExtendedLifetime(copy) {} }
        try BackupFailure.reporting { () throws(FileError) in try copy.file.write(bytes.rawSpan, at: 0) }
        var request = S3Client.Request("PUT", key)
        request.upload = S3Exchange.Upload(path: copy.path, offset: 0, count: bytes.count)
        _ = try client.send(request)
    }

    func read(_ file: ChangeFile) throws(BackupFailure) -> Bytes {
        let copy = try BackupCopy.unnamed(in: workDirectory)
        defer { withExtendedLifetime(copy) {} }
        var request = S3Client.Request("GET", changes + file.name)
        request.target = copy
        _ = try client.send(request)
        return try BackupFailure.reporting { () throws(FileError) in try Files.read(copy.path, bytesMax: ChangeRecords.fileBytesMax) }
    }

    func remove(_ file: ChangeFile) throws(BackupFailure) { _ = try client.send(S3Client.Request("DELETE", changes + file.name)) }

    // MARK: Breaks

    private func key(_ mark: HistoryBreak) -> String { "\(settings.prefix)\(HistoryBreak.folder)/\(mark.name)" }

    func store(_ mark: HistoryBreak, reason: String) throws(BackupFailure) { try put(Array("\(reason)\n".utf8), at: key(mark)) }

    func remove(_ mark: HistoryBreak) throws(BackupFailure) { _ = try client.send(S3Client.Request("DELETE", key(mark))) }

    // MARK: Uploads in parts

    /// One request takes 5 GiB at most. After a fault only one part is sent again.
    private func storeInParts(_ path: String, _ backup: Backup) throws(BackupFailure) {
        // Not everybody who may upload may also list uploads.
        try? abortOldUploads(before: backup.seconds - 86_400)
        let begun = try client.send(S3Client.Request("POST", key(backup), [("uploads", "")]))
        guard let id = S3Text.value("UploadId", in: begun.text[...]) else {
            throw BackupFailure(.storage, "the storage of \(place) did not start an upload in parts; raise --s3-part-mib")
        }
        do throws(BackupFailure) {
            var parts = ""
            for (place, offset) in stride(from: 0, to: backup.bytes, by: settings.partBytes).enumerated() {
                var request = S3Client.Request("PUT", key(backup), [("partNumber", "\(place + 1)"), ("uploadId", id)])
                request.upload = S3Exchange.Upload(path: path, offset: offset, count: min(settings.partBytes, backup.bytes - offset))
                let tag = try client.send(request).response?.header("etag") ?? ""
                parts += "<Part><PartNumber>\(place + 1)</PartNumber><ETag>\(tag)</ETag></Part>"
            }
            var request = S3Client.Request("POST", key(backup), [("uploadId", id)])
            request.body = "<CompleteMultipartUpload>\(parts)</CompleteMultipartUpload>"
            do throws(BackupFailure) { _ = try client.send(request) } catch {
                // If only the answer to an attempt was lost, the next one finds no such upload.
                guard (try? list())?.contains(backup) == true else { throw error }
            }
        } catch {
            _ = try? client.send(S3Client.Request("DELETE", key(backup), [("uploadId", id)]))
            throw error
        }
    }

    /// Parts of an upload that was killed cost room and show in no listing. One that is younger may still go on, elsewhere.
    private func abortOldUploads(before seconds: Int64) throws(BackupFailure) {
        let text = try client.send(S3Client.Request("GET", "", [("uploads", ""), ("prefix", settings.prefix)])).text[...]
        for upload in S3Text.elements("Upload", in: text) {
            guard let key = S3Text.value("Key", in: upload), key.hasPrefix(settings.prefix), let id = S3Text.value("UploadId", in: upload),
                let backup = Backup(name: String(key.dropFirst(settings.prefix.count)), bytes: 0), backup.seconds < seconds
            else { continue }
            _ = try client.send(S3Client.Request("DELETE", key, [("uploadId", id)]))
        }
    }
}
