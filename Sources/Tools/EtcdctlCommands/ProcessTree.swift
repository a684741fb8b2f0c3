import EtcdBase
import EtcdSystem
import Glibc

/// The processes that descend from one, as /proc shows them. A process group cannot tell that: the program stays in ours, so that the terminal's
/// signals reach it. One that was seen stays known when its parent ends.
struct ProcessTree {
    /// With the time of its start, because a number is used again.
    private struct Identity: Hashable {
        let number: pid_t
        let start: Substring
    }

    private let root: pid_t
    private var living: Set<Identity>

    init(_ root: pid_t) {
        self.root = root
        living = Set(Self.all().map(\.process).filter { $0.number == root })
        refresh()
    }

    var hasDescendants: Bool { living.contains { $0.number != root } }

    func signalDescendants(_ signal: Int32) { for process in living where process.number != root { kill(process.number, signal) } }

    /// Forgets those that have ended, and adds those that were started.
    mutating func refresh() {
        let all = Self.all()
        living.formIntersection(all.map(\.process))
        var parents = Set(living.map(\.number))
        while let child = all.first(where: { parents.contains($0.parent) && !parents.contains($0.process.number) })?.process {
            living.insert(child)
            parents.insert(child.number)
        }
    }

    private static func all() -> [(process: Identity, parent: pid_t)] {
        ((try? Files.list("/proc")) ?? []).compactMap { name in
            guard let number = pid_t(name), let line = try? Files.readStream("/proc/\(name)/stat"),
                let nameEnd = line.lastIndex(of: UInt8(ascii: ")"))
            else { return nil }
            // Behind the name, the state is the first field, the parent the second, and the start the twentieth: proc_pid_stat(5).
            let fields = String(decoding: line[(nameEnd + 1)...], as: UTF8.self).split(separator: " ")
            guard fields.count > 19, fields[0] != "Z", let parent = pid_t(fields[1]) else { return nil }
            return (Identity(number: number, start: fields[19]), parent)
        }
    }
}
