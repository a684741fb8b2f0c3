import Foundation

/// The text files of the repository that people write.
struct Repository {
    struct TextFile {
        /// Relative to the repository's root.
        let path: String
        let bytes: Data

        var text: String { String(decoding: bytes, as: UTF8.self) }
        var folder: String { path.split(separator: "/").dropLast().joined(separator: "/") }
        var isDocument: Bool { path.hasSuffix(".md") }
    }

    /// Longer files, such as a saved snapshot, are not treated as text. Neither are pictures.
    private static let sizeMax = 1 << 20

    let files: [TextFile]
    /// Documents and tables by path.
    let documents: [String: Document]
    /// All files and folders.
    let paths: Set<String>

    /// Read only once, because every test uses the same files.
    static let here = Result {
        let tests = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        return try Repository(root: tests.deletingLastPathComponent())
    }

    private init(root: URL) throws {
        var files: [TextFile] = []
        var paths: Set<String> = []
        var folders = [""]
        while let folder = folders.popLast() {
            for url in try FileManager.default.contentsOfDirectory(at: root.appending(path: folder), includingPropertiesForKeys: nil) {
                let name = url.lastPathComponent
                if name.hasPrefix(".build") || [".git", "__pycache__", "Package.resolved", "default.etcd"].contains(name) { continue }
                paths.insert(folder + name)
                if url.hasDirectoryPath {
                    if name != "Generated" { folders.append(folder + name + "/") }
                } else if !name.hasSuffix(".png"), try url.resourceValues(forKeys: [.fileSizeKey]).fileSize ?? 0 < Self.sizeMax {
                    files.append(TextFile(path: folder + name, bytes: try Data(contentsOf: url)))
                }
            }
        }
        self.files = files.sorted { $0.path < $1.path }
        documents = Dictionary(
            uniqueKeysWithValues: files.filter { $0.path.hasSuffix(".md") || $0.path.hasSuffix(".tsv") }.map { ($0.path, Document($0)) })
        self.paths = paths
    }

    /// The document that `name` means in a file of `folder`: relative to that folder, to the root, or to the contract.
    func document(_ name: String, from folder: String = "") -> Document? {
        documents[Self.path(name, from: folder)] ?? documents[name] ?? documents["Tests/Contract/\(name)"]
    }

    /// The path from the root of what `name` means in `folder`.
    static func path(_ name: String, from folder: String) -> String {
        var (parents, rest) = (folder.split(separator: "/"), name[...])
        while rest.hasPrefix("../"), parents.popLast() != nil { rest = rest.dropFirst(3) }
        return (parents + [rest]).joined(separator: "/")
    }
}

extension Repository.TextFile {
    /// The lines that contain one of `marks`, each joined with the next line, because a citation may continue there.
    func lines(with marks: [String]) -> [(number: Int, text: String)] {
        var found: [Int: String] = [:]
        var number = 1
        var counted = bytes.startIndex
        for mark in marks {
            var rest = bytes.startIndex..<bytes.endIndex
            (number, counted) = (1, bytes.startIndex)
            while let range = bytes.range(of: Data(mark.utf8), in: rest) {
                number += bytes[counted..<range.lowerBound].count { $0 == 0x0A }
                counted = range.lowerBound
                let start = bytes[..<range.lowerBound].lastIndex(of: 0x0A).map { $0 + 1 } ?? bytes.startIndex
                let end = bytes[range.upperBound...].firstIndex(of: 0x0A) ?? bytes.endIndex
                let next = end < bytes.endIndex ? bytes[(end + 1)...].firstIndex(of: 0x0A) ?? bytes.endIndex : end
                if found[number] == nil {
                    let second = String(decoding: bytes[end..<next].drop { " \n/#".utf8.contains($0) }, as: UTF8.self)
                    found[number] = String(decoding: bytes[start..<end], as: UTF8.self) + " " + second
                }
                rest = end..<bytes.endIndex
            }
        }
        return found.map { (number: $0.key, text: $0.value) }.sorted { $0.number < $1.number }
    }
}
