import EtcdBase
import EtcdSystem
import GoRegexp
import GoTemplate
import OpenPGP
import TextFormats

/// One run of a template and of the files that it includes, on one thread. Its functions are in the folder `Functions`.
final class Rendering {
    private static let includeDepthMax = 10
    private static let regexpsMax = 64

    let keys: TemplateKeys
    let keyring: SecretKeyring?
    private let directory: String
    private let isForMetad: Bool
    private let executor = GoExecutor()
    private var programs: [String: GoProgram] = [:]
    private var includeChain: [String] = []
    private var regexps: [[UInt8]: Regexp] = [:]

    init(directory: String, keys: TemplateKeys, keyring: SecretKeyring?, isForMetad: Bool = false) {
        self.isForMetad = isForMetad
        self.directory = directory
        self.keys = keys
        self.keyring = keyring
    }

    func check(_ file: String) throws(TemplateFailure) {
        defer { releasePrograms() }
        _ = try program(file)
    }

    func render(_ file: String) throws(TemplateFailure) -> [UInt8] {
        defer { releasePrograms() }
        return try run(try program(file), dot: .missing)
    }

    /// Their functions refer to this object, which would otherwise never be freed.
    private func releasePrograms() { programs = [:] }

    private func run(_ program: GoProgram, dot: GoValue) throws(TemplateFailure) -> [UInt8] {
        do { return try executor.run(program, dot: dot) } catch { throw TemplateFailure(error.description) }
    }

    // MARK: Files

    private var functions: [String: GoFunction] {
        var all = ["include": GoFunction(.string, rest: .any) { .string(try self.include($0[0].bytes, dot: $0.count > 1 ? $0[1] : .missing)) }]
        for group in [keyFunctions, regexpFunctions, TextFunctions.all, DataFunctions.all, NumberFunctions.all, HostFunctions.all(shown: shown)] {
            all.merge(group) { $1 }
        }
        if isForMetad { all["lookupIP"] = all["lookupIPV4"] }
        return isForMetad ? all.merging(MetadFunctions.all) { $1 } : all
    }

    /// `label` gives the file's name for messages, if that is not `file`.
    private func program(_ file: String, label: (() -> String)? = nil) throws(TemplateFailure) -> GoProgram {
        if let known = programs[file] { return known }
        let source = try read(file, label: label?() ?? file)
        do {
            let program = try GoProgram(source, file: file, functions: functions)
            programs[file] = program
            return program
        } catch {
            throw TemplateFailure(error.description, isInFile: true)
        }
    }

    private func read(_ file: String, label: @autoclosure () -> String) throws(TemplateFailure) -> [UInt8] {
        let path = directory + "/" + file
        // Opening a FIFO would wait for a writer.
        guard (try? Files.kind(path)) != .other else { throw TemplateFailure("\(label()): the template is not a regular file", isInFile: true) }
        let source: [UInt8]
        do { source = try Files.read(path, bytesMax: TemplateLimits.sourceBytesMax).array } catch {
            let isLarge = Files.stamp(path)?.bytes ?? 0 > TemplateLimits.sourceBytesMax
            let reason = isLarge ? "it is larger than the limit of \(TemplateLimits.sourceBytesMax >> 20) MiB" : error.reason
            throw TemplateFailure("\(label()): cannot read the template in \(directory): \(reason)", isInFile: true)
        }
        guard TextEncoding(of: source).isUTF16 else { return source }
        throw TemplateFailure("\(file):1:1: the template is in UTF-16; save it as UTF-8", isInFile: true)
    }

    private func include(_ name: [UInt8], dot: GoValue) throws -> [UInt8] {
        let path = SlashPath.clean(Array("./".utf8) + name)
        let file = String(decoding: path, as: UTF8.self)
        guard !path.starts(with: "../".utf8), file != ".", file != "..", !path.contains(0) else {
            throw GoFailure("\(shown(name)) is not a file in the templates directory")
        }
        guard !includeChain.contains(file) else { throw GoFailure("\(shown(name)) includes itself") }
        guard includeChain.count < Self.includeDepthMax else { throw GoFailure("files include each other more than \(Self.includeDepthMax) deep") }
        includeChain.append(file)
        defer { includeChain.removeLast() }
        return try run(try program(file) { self.shown(path) }, dot: dot)
    }

    func regexp(_ pattern: [UInt8]) throws(RegexpError) -> Regexp {
        if let known = regexps[pattern] { return known }
        if regexps.count == Self.regexpsMax { regexps = [:] }
        let regexp = try Regexp(pattern)
        regexps[pattern] = regexp
        return regexp
    }

    // MARK: Messages

    /// Whether a template spells the text out, so that it is no secret.
    private func isLiteral(_ text: [UInt8]) -> Bool { programs.values.contains { $0.stringLiterals.contains { GoRunes.find(text, in: $0) != nil } } }

    /// A path for a message. A template can build a path from a value, so a component is shown only if a template or a key's name has it too.
    func shown(_ path: [UInt8]) -> String {
        let components = path.prefix(1024).split(separator: SlashPath.separator, omittingEmptySubsequences: false).map(Array.init)
        let unknown = keys.componentsNotInAnyName(Set(components.filter { !$0.isEmpty && !isLiteral($0) }))
        return GoText.quote(Array(components.map { unknown.contains($0) ? Array("<hidden>".utf8) : $0 }.joined(separator: [SlashPath.separator])))
    }
}
