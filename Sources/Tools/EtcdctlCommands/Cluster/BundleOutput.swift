import Archives
import CommandLine
import Doctor
import EtcdBase
import EtcdSystem
import TextFormats

/// Where `etcdctl doctor --bundle` writes its archive.
struct BundleOutput {
    let name: String
    private let place: OutputPlace

    /// Fails before anything is collected if the file cannot be written.
    init(_ name: String) throws(ExitError) {
        guard !name.isEmpty else { throw .arguments("--bundle is empty; give a file name such as bundle.tar.gz, or - for standard output") }
        self.name = name
        do throws(OutputFailure) {
            place = try OutputPlace(name)
            if case .file(let path) = place { try PartFile(for: path).discard() }
        } catch { throw Self.failure(error) }
        guard !(isStandardOutput && StandardStreams.isTerminal(1)) else {
            throw .arguments("--bundle is \(GoText.quote(name)), but standard output is a terminal; redirect it, or give a file name")
        }
    }

    var isStandardOutput: Bool { place.isStandardOutput }

    func write(_ bundle: DoctorBundle) throws(ExitError) {
        var archive = TarArchive(modifiedSeconds: Int(Clock.wallNanoseconds / 1_000_000_000))
        archive.add("etcd-bundle/README.txt", Array(bundle.readme.utf8))
        for path in bundle.files.keys.ordered() { archive.add("etcd-bundle/" + path, bundle.files[path] ?? []) }
        do { try write(Deflate.gzip.compress(archive.bytes)) } catch { throw Self.failure(error) }
    }

    private func write(_ bytes: [UInt8]) throws {
        switch place {
        case .pipe(let pipe):
            try pipe.append(bytes.rawSpan)
            try pipe.finish()
        case .file(let path):
            let part = try PartFile(for: path)
            let file = try FileDescriptor(part.path, [.write, .truncate])
            try file.append(bytes.rawSpan)
            try file.sync()
            try part.publish()
        }
    }

    private static func failure(_ error: any Error) -> ExitError { ExitError(ExitError.Status.error, "--bundle: \(error)") }
}
