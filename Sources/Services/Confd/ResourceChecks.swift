import ConfdTemplates
import EtcdBase
import EtcdSystem
import Service

/// --check-config, --validate and --preflight. They write no file and run no command.
struct ResourceChecks {
    let settings: ConfdSettings
    let logger: Logger

    /// Returns the exit status.
    func run() throws(StartError) -> Int32 {
        let (folder, renderer, mock) = (try ResourceFolder(settings), try TemplateRenderer(settings), try mockData())
        let loop = try ServiceLoop(logger: logger).loop
        var backends: [KeyBackend] = []
        defer { for backend in backends { backend.retire() } }
        folder.report(to: logger)
        var failures = folder.failures.count
        for resource in folder.resources {
            do throws(ConfdError) {
                try check(resource, renderer, mock)
                if settings.task == .preflight { try readKeys(resource, try backend(of: resource, among: folder, &backends, loop), loop) }
                logger.info("the resource is in order", ["resource": .string(resource.path)])
            } catch {
                failures += 1
                logger.error("a resource cannot be used", ["resource": .string(resource.path), "error": .error(error)])
            }
        }
        return failures == 0 ? 0 : 1
    }

    private func mockData() throws(StartError) -> KeysReading? {
        guard let path = settings.mockDataFile else { return nil }
        do {
            let text = try TextEncoding.utf8(ofFile: Files.read(path, bytesMax: 64 << 20).array)
            return KeysReading(entries: try JSONTree.entries(Bytes(text), at: KeysPath("/")))
        } catch { throw StartError("--mock-data \(path): \(error)") }
    }

    private func check(_ resource: TemplateResource, _ renderer: TemplateRenderer, _ mock: KeysReading?) throws(ConfdError) {
        let template = settings.templatesDirectory + "/" + resource.template
        guard Files.stamp(template) != nil else { throw ConfdError("there is no template \(template); check src") }
        guard settings.task != .validate else { return try validate(resource, renderer, mock) }
        _ = try resource.ownership.resolved()
        for command in [resource.check, resource.reload] { _ = try command?.arguments() }
        let directory = Files.directory(of: resource.destination)
        guard resource.makesDirectories || Files.stamp(directory) != nil else { throw ConfdError("there is no directory \(directory) for dest") }
        if settings.task == .preflight { try validate(resource, renderer, nil) }
    }

    /// The keys of `mock` are those that the template sees, without a prefix.
    private func validate(_ resource: TemplateResource, _ renderer: TemplateRenderer, _ mock: KeysReading?) throws(ConfdError) {
        let contents: [UInt8]
        do throws(TemplateFailure) {
            guard let mock else { return try renderer.check(file: resource.template) }
            let keys = TemplateKeys(mock.entries.map { (key: $0.key, value: $0.value) })
            contents = try renderer.render(file: resource.template, keys: keys, isForMetad: resource.backend.kind == .metad)
        } catch { throw ConfdError(error) }
        try resource.format?.check(contents)
    }

    private func backend(of resource: TemplateResource, among folder: ResourceFolder, _ known: inout [KeyBackend], _ loop: EventLoop)
        throws(ConfdError) -> KeyBackend
    {
        if let backend = known.first(where: { $0.settings == resource.backend }) { return backend }
        let backend = try KeyBackend(resource.backend, loop, logger, ConfdMetrics())
        backend.use(Set(folder.resources.filter { $0.backend == resource.backend }.flatMap(\.keys)), changed: nil)
        known.append(backend)
        return backend
    }

    private func readKeys(_ resource: TemplateResource, _ backend: KeyBackend, _ loop: EventLoop) throws(ConfdError) {
        var outcome: Result<KeysReading, ConfdError>?
        backend.read(resource.keys) { outcome = $0 }
        while outcome == nil { loop.turn() }
        guard let reading = try outcome?.get() else { return }
        try reading.checkPresence(of: resource.requiredKeys)
        if reading.entries.isEmpty { logger.warn("the resource has no keys", ["resource": .string(resource.path)]) }
    }
}
