import Foundation

/// The module table read from Package.swift, and the Swift files of each module. This type only reads text; the tests decide what
/// is allowed.
struct ModuleTable {
    struct Module {
        let tier: String
        let optimization: String
        let name: String
        let dependencies: Set<String>
    }

    struct SourceFile {
        let module: String
        /// Relative to the package's root.
        let path: String
        let lines: [Substring]
        /// The modules this file imports, with the line number of each.
        let imports: [(line: Int, module: String)]
    }

    let root: URL
    let modules: [Module]
    let executables: [(name: String, dependencies: Set<String>)]
    let systemLibraries: Set<String>
    let files: [SourceFile]

    init(root: URL) throws {
        self.root = root
        let manifest = try String(contentsOf: root.appending(path: "Package.swift"), encoding: .utf8)
        modules = manifest.matches(of: #/^    \(\s*\.(\w+), \.(\w+), "(\w+)",\s*\[([^\]]*)\]\s*\)/#.anchorsMatchLineEndings()).map {
            Module(tier: String($0.1), optimization: String($0.2), name: String($0.3), dependencies: Self.names(in: $0.4))
        }
        let section = manifest.split(separator: "let executables").last?.split(separator: "let tests").first ?? ""
        executables = section.matches(of: #/\(\s*"([\w-]+)",\s*\[([^\]]*)\]\s*\)/#).map {
            (name: String($0.1), dependencies: Self.names(in: $0.2))
        }
        let libraries = manifest.firstMatch(of: #/let linkedLibraries: .* = \[\n((?:    .*\n)+)\]/#)
        let moduleMaps = libraries?.1.matches(of: #/"(\w+)":/#).map { String($0.1) } ?? []
        let targetsInC = manifest.matches(of: #/\.target\(name: "(C[A-Z]\w+)"/#).map { String($0.1) }
        systemLibraries = Set(moduleMaps + targetsInC)
        files = try Self.sources(under: root)
    }

    /// Read only once, because every test uses the same files.
    static let here = Result {
        let tests = URL(filePath: #filePath).deletingLastPathComponent()
        return try ModuleTable(root: tests.deletingLastPathComponent().deletingLastPathComponent())
    }

    private static func names(in list: Substring) -> Set<String> {
        Set(list.matches(of: #/"([\w-]+)"/#).map { String($0.1) })
    }

    private static func sources(under root: URL) throws -> [SourceFile] {
        let sources = root.appending(path: "Sources")
        // Outside of the loop, because a regex literal is compiled each time it is evaluated.
        let importLine = #/^\s*(?:@\w+(?:\([^)]*\))? +)*(?:(?:public|package|internal|\w*private) )?import +(?:\w+ +(?=\w+\.))?(\w+)/#
        var files: [SourceFile] = []
        for group in try FileManager.default.contentsOfDirectory(atPath: sources.path()) {
            let folder = sources.appending(path: group)
            guard let inside = FileManager.default.enumerator(atPath: folder.path()) else { continue }
            for case let path as String in inside where path.hasSuffix(".swift") {
                let text = try String(contentsOf: folder.appending(path: path), encoding: .utf8)
                // Split by bytes: splitting by characters takes seconds in a debug build.
                let lines = text.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).map(Substring.init)
                let imports = lines.enumerated().compactMap { number, line -> (Int, String)? in
                    guard line.utf8.count < 200, line.contains("import "), let match = line.firstMatch(of: importLine) else { return nil }
                    return (number + 1, String(match.1))
                }
                files.append(SourceFile(module: String(path.prefix { $0 != "/" }), path: "Sources/\(group)/\(path)", lines: lines, imports: imports))
            }
        }
        return files.sorted { $0.path < $1.path }
    }
}
