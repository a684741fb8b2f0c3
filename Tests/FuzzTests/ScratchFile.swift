import EtcdBase
import EtcdSystem
import Glibc

/// Calls `body` with the path of a file that has these bytes, in a folder of its own, and removes both.
func withFile<Value>(_ bytes: [UInt8], _ body: (String) throws(Finding) -> Value) throws(Finding) -> Value {
    let folder = scratchPath()
    defer { try? Files.removeTree(folder) }
    let path = folder + "/file"
    do throws(FileError) {
        try Files.makeDirectory(folder)
        let file = try FileDescriptor(path, [.write, .create, .truncate])
        try file.write(bytes.rawSpan, at: 0)
    } catch { fatalError("\(error)") }
    return try body(path)
}

/// Nobody else has this name.
func scratchPath() -> String { "\(environment("TMPDIR") ?? "/tmp")/etcd-fuzz-\(getpid())-\(UInt64.random(in: 0 ... .max))" }

func environment(_ name: String) -> String? { unsafe getenv(name).map { unsafe String(cString: $0) } }
