import CommandLine
import ConfdTemplates
import EtcdBase
import TOML
import TextFormats

/// One file of conf.d: which keys go through which template into which file, and what is run then.
struct TemplateResource: Sendable {
    /// The file in conf.d.
    let path: String
    private(set) var template = ""
    private(set) var destination = ""
    private(set) var backend: BackendSettings
    private(set) var prefix = KeysPath("/")
    /// With the prefix. None lies below another.
    private(set) var keys: [KeysPath] = []
    /// The file is left as it is while one of these has nothing in it.
    private(set) var requiredKeys: [KeysPath] = []
    private(set) var ownership = FileOwnership()
    /// Nil: that of the present file.
    private(set) var mode: UInt32?
    private(set) var makesDirectories = false
    private(set) var format: RenderedFormat?
    private(set) var check: ResourceCommand?
    private(set) var reload: ResourceCommand?
    private(set) var checkTimeout = Interval.zero
    private(set) var reloadTimeout = Interval.zero
    private(set) var reloadIntervalMin = Interval.zero
    private(set) var debounce = Interval.zero
    private(set) var warnings: [String] = []

    init(path: String, _ settings: ConfdSettings) throws(UsageError) {
        self.path = path
        backend = settings.backend
        var file = ResourceTable(try TOMLTable(file: path), path, followsOriginal: settings.followsOriginal)
        guard let entries = try file.table("template") else { throw UsageError("\(path) has no table [template]; add one with src and dest") }
        let isFork = try readBackend(try file.table("backend")) || settings.isFork
        var table = ResourceTable(entries, path, followsOriginal: settings.followsOriginal)
        try readFile(&table)
        if settings.followsOriginal {
            do throws(ConfdError) { _ = try ownership.resolved() } catch { warnings.append("\(path): owner or group is ignored: \(error)") }
            ownership.ignoresUnknownNames = true
        }
        try readKeys(&table, settings, isFork: isFork)
        try readCommands(&table, settings, isFork: isFork)
        warnings += file.warnings + table.warnings
    }

    /// Returns whether the resource has a backend of its own.
    private mutating func readBackend(_ table: TOMLTable?) throws(UsageError) -> Bool {
        guard let table else { return false }
        var values = SettingValues()
        try values.add(table, of: path, known: ConfdFlags.backend)
        warnings += values.warnings
        guard values.isSet("backend") else {
            warnings.append("\(path): the table [backend] is ignored, because it has no key backend")
            return false
        }
        backend = try BackendSettings(values, isFork: true)
        return true
    }

    private mutating func readFile(_ table: inout ResourceTable) throws(UsageError) {
        guard let source = try table.string("src") else { throw UsageError("\(path): [template] needs src, the name of a file in templates") }
        guard let target = try table.string("dest") else { throw UsageError("\(path): [template] needs dest, the file to write") }
        (template, destination) = (String(source.trimmingPrefix { $0 == "/" }), target)
        guard !target.hasSuffix("/") else { throw table.mistake("dest", "must name a file, not a directory") }
        ownership = FileOwnership(
            uid: try table.id("uid"), gid: try table.id("gid"), owner: try table.string("owner"), group: try table.string("group"))
        mode = try table.mode("mode")
        // yunify/confd always makes them.
        makesDirectories = try table.bool("make_directories") ?? (backend.kind == .metad)
        if let name = try table.string("output_format")?.lowercased() {
            format = RenderedFormat(rawValue: name == "yml" ? "yaml" : name)
            if format == nil { try table.refuse("output_format", "is \(GoText.quote(name)); give json, yaml, toml or xml") }
        }
        if try table.string("lang") ?? "golang" != "golang" {
            try table.refuse("lang", "must be golang: there is no other template language")
        }
    }

    private mutating func readKeys(_ table: inout ResourceTable, _ settings: ConfdSettings, isFork: Bool) throws(UsageError) {
        let own = try table.string("prefix") ?? ""
        let rule = settings.prefixRule ?? (isFork ? .join : .replace)
        let root: KeysPath = KeysPath(settings.prefix.isEmpty || rule == .join ? settings.prefix + "/" + own : settings.prefix)
        prefix = root
        if settings.prefixRule == nil, !settings.prefix.isEmpty, KeysPath(own) != KeysPath("/") {
            let effect = rule == .join ? "is joined with" : "replaces"
            warnings.append("\(path): the global prefix \(effect) this resource's, which gives \(root); --prefix-rule replace or join decides that")
        }
        let listed = try table.strings("keys")?.map(root.appending) ?? []
        keys = KeysPath.outermost(listed)
        switch table.value("require_keys") {
        case nil: requiredKeys = settings.requiresKeys ? listed : []
        case .boolean(let isRequired): requiredKeys = isRequired ? listed : []
        default: requiredKeys = try table.strings("require_keys")?.map(root.appending) ?? []
        }
        if let stray = requiredKeys.first(where: { required in !keys.contains { $0.contains(required.bytes) } }) {
            try table.refuse("require_keys", "has \(stray), which is not within keys")
            requiredKeys = []
        }
    }

    private mutating func readCommands(_ table: inout ResourceTable, _ settings: ConfdSettings, isFork: Bool) throws(UsageError) {
        let fields = ["src": destination, "dest": destination]
        check = try table.command("check_cmd")
        reload = try table.command("reload_cmd")
        do throws(ConfdError) {
            _ = try check?.expanded(fields, name: "check_cmd")
            // kelseyhightower/confd replaces nothing in it, so that its users may have braces there for another program.
            if isFork || (!settings.followsOriginal && reload?.namesFile == true) { reload = try reload?.expanded(fields, name: "reload_cmd") }
        } catch { throw UsageError("\(path): \(error)") }
        checkTimeout = try table.duration("check_cmd_timeout") ?? settings.checkTimeout
        reloadTimeout = try table.duration("reload_cmd_timeout") ?? settings.reloadTimeout
        reloadIntervalMin = try table.duration("min_reload_interval") ?? settings.reloadIntervalMin
        debounce = try table.duration("debounce") ?? settings.debounce
    }
}
