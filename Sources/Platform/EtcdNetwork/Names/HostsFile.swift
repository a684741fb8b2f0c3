import EtcdBase
import EtcdSystem
import Synchronization

/// The names and addresses of /etc/hosts. Letter case does not count.
package struct HostsFile: Sendable {
    private var addresses: [String: [SocketAddress]] = [:]
    private var names: [[UInt8]: [String]] = [:]

    package init(_ file: [UInt8]) {
        for words in SystemTable.rows(file) where words.count > 1 {
            guard let address = SocketAddress(numericHost: words[0], port: 0) else { continue }
            for name in words.dropFirst().map(\.withoutFinalDot) {
                addresses[name.lowercased(), default: []].append(address)
                names[address.hostBytes, default: []].append(name)
            }
        }
    }

    /// With port 0. `localhost` and the names below it are this machine also where the file does not say so (RFC 6761 §6.3).
    package func addresses(of name: String) -> [SocketAddress] {
        let name = name.withoutFinalDot.lowercased()
        if let listed = addresses[name] { return listed }
        return name == "localhost" || name.hasSuffix(".localhost") ? [.loopback(port: 0), .loopbackIPv6(port: 0)] : []
    }

    package func names(of address: SocketAddress) -> [String] { names[address.hostBytes] ?? [] }

    private static let path = "/etc/hosts"
    private static let bytesMax = 64 << 20
    private static let lastRead = Mutex<(stamp: Files.Stamp, hosts: HostsFile)?>(nil)

    /// As the system has it at this moment. The file may be long, and is read only when it has changed.
    static var current: HostsFile {
        guard let stamp = Files.stamp(path) else { return HostsFile([]) }
        return lastRead.withLock { last in
            if let last, last.stamp == stamp { return last.hosts }
            guard let file = try? Files.read(path, bytesMax: bytesMax) else { return HostsFile([]) }
            let hosts = HostsFile(file.span.array)
            last = (stamp, hosts)
            return hosts
        }
    }

    /// Whether the line `hosts` of nsswitch.conf(5) puts DNS before this file.
    static var comesAfterDNS: Bool {
        let rows = SystemTable.rows((try? Files.readStream("/etc/nsswitch.conf")) ?? [])
        return rows.first { $0.first == "hosts:" }?.first { $0 == "files" || $0 == "dns" } == "dns"
    }
}
