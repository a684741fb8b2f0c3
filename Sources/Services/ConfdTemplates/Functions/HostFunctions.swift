import EtcdBase
import EtcdNetwork
import EtcdSystem
import Glibc
import GoTemplate

/// The functions that ask the machine or DNS. A lookup is empty only if the name or its records do not exist. Unlike in confd, any other
/// failure fails the rendering, so that a file keeps its servers while DNS is down.
enum HostFunctions {
    /// A result of `lookupSRV`.
    private struct Service: GoObject {
        static let typeName = "*net.SRV"
        let record: ServiceRecord

        var typeName: String { Self.typeName }
        /// confd sorts by this text.
        var order: String { "\(record.target).\(record.port)\(record.priority)\(record.weight)" }

        var fields: [(name: String, value: GoValue)] {
            let numbers = [("Port", record.port), ("Priority", record.priority), ("Weight", record.weight)]
            return [("Target", .text(record.target + "."))] + numbers.map { ($0, .integer(Int($1), .uint16)) }
        }
    }

    /// `shown` gives a name for a message. The name may be the value of a key, and those are never logged.
    static func all(shown: @escaping ([UInt8]) -> String) -> [String: GoFunction] {
        var all: [String: GoFunction] = [:]
        all["getenv"] = GoFunction(.string, rest: .string) { variable($0[0].bytes).map(GoValue.string) ?? ($0.count > 1 ? $0[1] : .string([])) }
        all["hostname"] = GoFunction { _ in .text(machineName()) }
        all["datetime"] = GoFunction { _ in .object(TemplateTime.now) }
        all["fileExists"] = GoFunction(.string) { .bool(fileExists($0[0].bytes)) }
        all["lookupIP"] = GoFunction(.string) { try addresses(of: $0[0].bytes, lengths: [4, 16], shown) }
        all["lookupIPV4"] = GoFunction(.string) { try addresses(of: $0[0].bytes, lengths: [4], shown) }
        all["lookupIPV6"] = GoFunction(.string) { try addresses(of: $0[0].bytes, lengths: [16], shown) }
        all["lookupIfaceIPV4"] = GoFunction(.string) { .string(try interfaceAddress($0[0].bytes, family: AF_INET)) }
        all["lookupIfaceIPV6"] = GoFunction(.string) { .string(try interfaceAddress($0[0].bytes, family: AF_INET6)) }
        all["lookupSRV"] = GoFunction(.string, .string, .string) { try services($0.map { String(decoding: $0.bytes, as: UTF8.self) }, shown) }
        return all
    }

    /// Nil if the bytes cannot be a C string.
    private static func terminated(_ bytes: [UInt8]) -> [CChar]? { bytes.contains(0) ? nil : bytes.map { CChar(truncatingIfNeeded: $0) } + [0] }

    private static func bytes(at text: UnsafePointer<CChar>) -> [UInt8] { unsafe Array(UnsafeRawBufferPointer(start: text, count: strlen(text))) }

    /// Nil if it is not set, or empty.
    static func variable(_ name: [UInt8]) -> [UInt8]? {
        guard let name = terminated(name), let value = unsafe getenv(name), unsafe value.pointee != 0 else { return nil }
        return unsafe bytes(at: value)
    }

    /// As in confd, a file that cannot be inspected counts as present.
    private static func fileExists(_ path: [UInt8]) -> Bool {
        guard let path = terminated(path) else { return false }
        return unsafe access(path, F_OK) == 0 || errno != ENOENT
    }

    /// Waits for the lookup that `begin` starts.
    private static func lookUp<Record>(
        _ name: @autoclosure () -> String, advice: String = "", _ begin: (Resolver, @escaping (Result<[Record], ResolveError>) -> Void) -> Void
    ) throws(GoFailure) -> [Record] {
        guard let loop = try? EventLoop() else { throw GoFailure("no file descriptors are left; raise the limit") }
        let resolver: Resolver = Resolver(loop, isStrict: true)
        var outcome: Result<[Record], ResolveError> = .success([])
        begin(resolver) { outcome = $0 }
        resolver.wait()
        do throws(ResolveError) { return try outcome.get() } catch {
            throw GoFailure("the lookup of \(name()) failed: \(error.reason); check the servers and search domains in /etc/resolv.conf\(advice)")
        }
    }

    /// `lengths` are those of the wanted addresses in bytes.
    private static func addresses(of name: [UInt8], lengths: [Int], _ shown: ([UInt8]) -> String) throws(GoFailure) -> GoValue {
        guard !name.isEmpty else { return .strings([], isNil: true) }
        let advice: String = lengths.count > 1 ? ". If they answer only for IPv4, use lookupIPV4" : ""
        let found: [SocketAddress] = try lookUp(shown(name), advice: advice) { resolver, done in
            resolver.addresses(of: String(decoding: name, as: UTF8.self), port: 0, ipv4: lengths.contains(4), ipv6: lengths.contains(16), done)
        }
        let texts = found.map(\.hostBytes).filter { lengths.contains($0.count) }.map { Array(SocketAddress.text($0).utf8) }
        return .strings(TemplateKeys.sorted(texts), isNil: texts.isEmpty)
    }

    /// `parts` are the service, the protocol and the domain. Without the first two the domain is the whole name.
    private static func services(_ parts: [String], _ shown: ([UInt8]) -> String) throws(GoFailure) -> GoValue {
        let records: [ServiceRecord] = try lookUp(shown(Array(parts[2].utf8))) { resolver, done in
            resolver.services(parts[0].isEmpty && parts[1].isEmpty ? parts[2] : "_\(parts[0])._\(parts[1]).\(parts[2])", done)
        }
        return .list(GoList(records.map(Service.init).ordered { $0.order < $1.order }.map(GoValue.object), of: Service.typeName))
    }

    /// The interface's first address of the family; empty if it has none.
    private static func interfaceAddress(_ name: [UInt8], family: Int32) throws(GoFailure) -> [UInt8] {
        var first: UnsafeMutablePointer<ifaddrs>?
        guard unsafe getifaddrs(&first) == 0 else { throw GoFailure("the network interfaces cannot be listed: error \(errno)") }
        defer { unsafe freeifaddrs(first) }
        // Where sockaddr_in and sockaddr_in6 have the address.
        let (offset, length) = family == AF_INET ? (4, 4) : (8, 16)
        var next = unsafe first
        while let entry = unsafe next?.pointee {
            unsafe next = entry.ifa_next
            guard let address = unsafe entry.ifa_addr, unsafe address.pointee.sa_family == family, unsafe bytes(at: entry.ifa_name) == name else {
                continue
            }
            let number: [UInt8] = unsafe Array(UnsafeRawBufferPointer(start: UnsafeRawPointer(address) + offset, count: length))
            return Array(SocketAddress.text(number).utf8)
        }
        return []
    }
}
