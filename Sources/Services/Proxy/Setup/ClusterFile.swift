import EtcdBase
import EtcdSystem
import EtcdWire
import Service

/// The file `proxy/cluster`, in which `etcd --proxy` keeps the members' peer URLs for its next start (formats.md §1).
package struct ClusterFile: Sendable {
    let directory: String
    let logger: Logger

    var path: String { directory + "/cluster" }

    /// Returns nil if no URLs are saved. Also creates the directory, which marks the data directory as a proxy's.
    package func load() throws(StartError) -> [TransportURL]? {
        // A proxy can serve from a read-only file system, and `save` reports that failure.
        try? Files.makeDirectories(directory)
        guard (try? Files.kind(path)) != nil else { return nil }
        let urls: [TransportURL]
        do {
            urls = try Self.peerURLs(in: Files.read(path)).map { try TransportURL($0) }
        } catch {
            throw StartError("cannot use \(path): \(error); remove the file, and the proxy finds the members through its flags")
        }
        guard !urls.isEmpty else { return nil }
        logger.info(
            "proxy using peer URLS from cluster file; --initial-cluster and discovery are ignored unless you remove the file",
            ["peer-urls": .strings(urls.map(\.text)), "cluster-file": .string(path)])
        return urls
    }

    /// Writes only if the contents change, because the caller's loop waits for the sync.
    func save(_ urls: [TransportURL]) throws(FileError) {
        var text = ByteBuffer()
        text.append(#"{"PeerURLs":["#)
        for (index, url) in urls.map(\.text).ordered().enumerated() {
            if index > 0 { text.append(",") }
            text.append(jsonString: url)
        }
        text.append("]}")
        let contents = Bytes(text.freeze())
        guard (try? Files.read(path)) != contents else { return }
        try Files.makeDirectories(directory)
        try Files.replace(path, with: contents)
    }

    private static func peerURLs(in text: Bytes) throws(JSONError) -> [String] {
        var reader = try JSONReader(text.span)
        var urls: [String] = []
        guard try reader.beginObject() else { return urls }
        while let name = try reader.nextMember() {
            // Go matches field names regardless of case.
            if name.lowercased() == "peerurls" {
                try reader.read(list: &urls)
            } else {
                try reader.skip()
            }
        }
        return urls
    }
}
