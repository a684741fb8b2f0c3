import ConfdTemplates
import EtcdBase
import EtcdSystem

/// The steps from keys to a file that may block, and so run on a thread of their own.
///
/// Decides whether the file has to change.
struct FileUpdate: Sendable {
    enum Finding: Sendable {
        case unchanged(DestinationFile)
        /// With --noop; the diff has been printed.
        case wouldChange
        case staged(StageFile, DestinationFile)
    }

    let resource: TemplateResource
    let settings: ConfdSettings
    let renderer: TemplateRenderer
    let logger: Logger

    private func render(_ reading: KeysReading) throws(ConfdError) -> [UInt8] {
        let keys = reading.templateKeys(prefix: resource.prefix)
        do throws(TemplateFailure) {
            return try renderer.render(file: resource.template, keys: keys, isForMetad: resource.backend.kind == .metad)
        } catch { throw ConfdError(error.description, isFault: error.isInFile) }
    }

    func prepare(_ reading: KeysReading) throws(ConfdError) -> Finding {
        try reading.checkPresence(of: resource.requiredKeys)
        let contents = try render(reading)
        let (uid, gid) = try resource.ownership.resolved()
        let destination = try Self.attempt { () throws(FileError) in try DestinationFile(resource, settings) }
        try checkPlace(destination)
        let wanted = DestinationFile.Attributes(mode: resource.mode ?? destination.attributes?.mode ?? settings.newFileMode, uid: uid, gid: gid)
        if settings.keepsStageFile { try Self.attempt { () throws(FileError) in try StageFile(contents, wanted, for: destination).keep() } }
        try resource.format?.check(contents)
        return try Self.attempt { () throws(FileError) in try compare(contents, wanted, with: destination) }
    }

    private func checkPlace(_ destination: DestinationFile) throws(ConfdError) {
        if let link = destination.foreignLink {
            throw ConfdError(
                "\(link) is another user's link to \(destination.path), which that user does not own; name the file itself in dest", isFault: true)
        }
        guard destination.attributes == nil else {
            guard (try? Files.kind(destination.path)) == .file else {
                throw ConfdError("\(destination.path) is not a regular file; change dest", isFault: true)
            }
            return
        }
        guard Files.stamp(destination.directory) == nil else { return }
        guard resource.makesDirectories else {
            throw ConfdError("there is no directory \(destination.directory); create it, or set make_directories", isFault: true)
        }
        if !settings.isNoop { try Self.attempt { () throws(FileError) in try Files.makeDirectories(destination.directory, permissions: 0o755) } }
    }

    private func compare(_ contents: [UInt8], _ wanted: DestinationFile.Attributes, with destination: DestinationFile) throws(FileError) -> Finding {
        // A mode can keep the owner from reading the file, which confd then replaces each time.
        let isUnreadable = settings.followsOriginal && (try? FileDescriptor(destination.path).descriptor) == nil
        let old = destination.attributes == nil || isUnreadable ? nil : try Files.read(destination.path).array
        let hasSameContents: Bool = old?.compare(contents.rawSpan) == 0
        if hasSameContents, destination.attributes == wanted { return .unchanged(destination) }
        guard !settings.isNoop else {
            let diff = UnifiedDiff(style: settings.diffStyle)
            diff.print(resource.destination, from: (old, destination.attributes?.description), to: (contents, wanted.description))
            return .wouldChange
        }
        let stage = try StageFile(contents, wanted, for: destination)
        if stage.attributes != wanted {
            logger.warn("this process may not give the file to its owner", ["dest": .string(resource.destination), "wanted": "\(wanted)"])
        }
        guard hasSameContents, stage.attributes == destination.attributes else { return .staged(stage, destination) }
        stage.discard()
        return .unchanged(destination)
    }

    /// With `marksReload`, a later process can tell that the reload is still to be done.
    func install(_ stage: StageFile, as destination: DestinationFile, marksReload: Bool) throws(ConfdError) {
        if marksReload { _ = try? FileDescriptor(destination.reloadMarker, [.create, .exclusive]) }
        try Self.attempt { () throws(FileError) in try stage.install() }
    }

    private static func attempt<Value>(_ work: () throws(FileError) -> Value) throws(ConfdError) -> Value {
        do throws(FileError) { return try work() } catch { throw ConfdError(error.description, isFault: true) }
    }
}
