/// Tells the storage that outlasts a container from the storage that is deleted with it.
package struct ContainerVolumes {
    private let mounts: [Mount]

    package init() { self.init(mountInfo: Files.systemText("/proc/self/mountinfo") ?? "") }

    init(mountInfo: String) { mounts = Mount.all(in: mountInfo) }

    /// If `directory` is on no lasting volume, returns the mount points of those that are writable.
    package func unused(byExisting directory: String) -> [String] {
        Files.resolved(directory).map { unused(by: $0) } ?? []
    }

    /// `directory` is an absolute path without links.
    func unused(by directory: String) -> [String] {
        let above: [Mount] = mounts.filter { Mount.part(of: directory, below: $0.point) != nil }
        // Of several at one place, the last hides the others.
        guard let own = above.reversed().max(by: { $0.point.count < $1.point.count }), !Self.isLasting(own) else { return [] }
        return mounts.filter { Self.isLasting($0) && !$0.isReadOnly && Mount.part(of: $0.point, below: directory) == nil }.map(\.point)
    }

    private static func isLasting(_ mount: Mount) -> Bool {
        let isOfSystem: Bool = mount.point == "/" || ["/proc", "/sys", "/dev", "/run"].contains { Mount.part(of: mount.point, below: $0) != nil }
        // Docker names an anonymous volume with 64 hexadecimal digits, and `docker compose down` leaves it behind.
        let volume: Substring = mount.root.hasSuffix("/_data") ? mount.root.split(separator: "/").dropLast().last ?? "" : ""
        let isAnonymous: Bool = volume.count == 64 && volume.allSatisfy(\.isHexDigit)
        return !isOfSystem && !isAnonymous && mount.type != "tmpfs"
    }
}
