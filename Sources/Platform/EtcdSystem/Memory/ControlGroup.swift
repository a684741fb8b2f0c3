import EtcdBase

/// The limits that a container or a unit of systemd sets for this process, in both versions of control groups (cgroups(7)).
///
/// The limit of each ancestor holds too, so that the lowest one counts.
package struct ControlGroup {
    /// Returns the text of a file; nil if it cannot be read.
    let read: (String) -> String?

    package init(read: @escaping (String) -> String?) { self.read = read }

    static var ofProcess: ControlGroup { ControlGroup(read: Files.systemText) }

    /// Finding them reads the table of mounts, which can be long.
    package var memoryDirectories: [String] { directories(of: "memory") }

    /// The lowest limit, and the file that has it. Above `memory.high` a process is not ended, but slowed down until it is of no use.
    package func memory(in directories: [String]) -> (bytes: Int, file: String)? {
        var limits: [(bytes: Int, file: String)] = []
        for directory in directories {
            for name in ["memory.max", "memory.high", "memory.limit_in_bytes"] {
                if let bytes = number(in: "\(directory)/\(name)") { limits.append((bytes, "\(directory)/\(name)")) }
            }
        }
        // Version 1 also reports the limit of ancestors that a container cannot see. The kernel adds up all descendants for that file, so it is read
        // only in the innermost group, and never in the root. Only the root has a `release_agent`.
        let suffix: String = "/memory.limit_in_bytes"
        if let directory = limits.first(where: { $0.file.hasSuffix(suffix) })?.file.dropLast(suffix.count), read("\(directory)/release_agent") == nil
        {
            let statistics: String = "\(directory)/memory.stat"
            if let bytes = statistic("hierarchical_memory_limit", in: statistics), bytes > 0 { limits.append((bytes, statistics)) }
        }
        return limits.min { $0.bytes < $1.bytes }
    }

    /// Nil unless socket buffers count against a limit. Version 2 always charges them. Version 1 does so only if they have a limit of their own.
    package func socketAccount(limitFile: String) -> SocketAccount? {
        guard let slash = limitFile.lastIndex(of: "/") else { return nil }
        let directory: Substring = limitFile[..<slash]
        if statistic("sock", in: "\(directory)/memory.stat") != nil { return .statistics(file: "\(directory)/memory.stat") }
        let isLimited: Bool = number(in: "\(directory)/memory.kmem.tcp.limit_in_bytes").map { $0 < 1 << 60 } ?? false
        return isLimited ? .counter(file: "\(directory)/memory.kmem.tcp.usage_in_bytes") : nil
    }

    func statistic(_ name: String, in file: String) -> Int? {
        let start: String = name + " "
        let line: Substring? = read(file)?.split(separator: "\n").first { $0.hasPrefix(start) }
        return line?.split(separator: " ").last.flatMap { Int($0) }
    }

    /// The processors that the lowest quota is worth, rounded up.
    var processors: Int? {
        directories(of: "cpu").compactMap { directory in
            if let text = read("\(directory)/cpu.max") { return Processors.quota(text) }
            guard let allowed = read("\(directory)/cpu.cfs_quota_us"), let period = read("\(directory)/cpu.cfs_period_us") else { return nil }
            return Processors.quota("\(allowed) \(period)")
        }.min()
    }

    /// Nil also for "max".
    func number(in file: String) -> Int? {
        read(file)?.split(whereSeparator: \.isWhitespace).first.flatMap { Int($0) }.flatMap { $0 > 0 ? $0 : nil }
    }

    /// The directories of this process's group and of its ancestors.
    private func directories(of controller: Substring) -> [String] {
        var (unified, own) = ("/", "/")
        for line in (read("/proc/self/cgroup") ?? "").split(separator: "\n") {
            let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard fields.count == 3 else { continue }
            if fields[1].isEmpty { unified = String(fields[2]) }
            if fields[1].split(separator: ",").contains(controller) { own = String(fields[2]) }
        }
        // The usual places count too: a sandbox may show the files there without a mount that says what they are.
        var found = Self.lineage(of: unified, at: "/sys/fs/cgroup") + Self.lineage(of: own, at: "/sys/fs/cgroup/\(controller)")
        for mount in Mount.all(in: read("/proc/self/mountinfo") ?? "") {
            guard mount.type == "cgroup2" || (mount.type == "cgroup" && mount.options.contains(controller)) else { continue }
            // A container without a namespace for its groups gets its own group mounted, and sees the whole path in /proc.
            guard let below = Mount.part(of: mount.type == "cgroup" ? own : unified, below: mount.root) else { continue }
            found += Self.lineage(of: below, at: mount.point).filter { !found.contains($0) }
        }
        return found
    }

    private static func lineage(of group: String, at root: String) -> [String] {
        let names = group.split(separator: "/")
        // The process is outside of the groups that it can see.
        guard !names.contains("..") else { return [] }
        return (0...names.count).reversed().map { ([root[...]] + names.prefix($0)).joined(separator: "/") }
    }
}
