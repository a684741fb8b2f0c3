import EtcdBase
import EtcdSystem

/// Which DNS servers are asked, for which names and how long: resolv.conf(5), with glibc's defaults and bounds.
package struct ResolverConfiguration: Equatable, Sendable {
    package private(set) var servers: [SocketAddress] = []
    /// Without dots at their ends.
    package private(set) var searchDomains: [String] = []
    /// `ndots`: a name with so many dots is tried as it is before the search domains.
    package private(set) var dotsMin = 1
    /// For one answer of one server.
    package private(set) var timeout = Interval.seconds(5)
    /// How often each server is asked.
    package private(set) var attempts = 2
    /// `rotate`: questions begin with the servers in turn.
    package private(set) var rotates = false
    /// `use-vc`
    package private(set) var usesTCP = false
    /// `single-request`: IPv6 addresses are asked for after IPv4 addresses, not together with them.
    package private(set) var asksSingly = false
    /// `no-aaaa`
    package private(set) var omitsIPv6 = false

    private static let serversMax = 3
    private static let port: UInt16 = 53

    /// What cannot be understood is ignored. `localDomain` and `options` are the variables LOCALDOMAIN and RES_OPTIONS, which win over the file.
    package init(_ file: [UInt8], hostName: String = "", localDomain: String? = nil, options: String = "") {
        var domains = hostName.split(separator: ".", maxSplits: 1).dropFirst().map(String.init)
        for words in SystemTable.rows(file, comments: "#;") where words.count > 1 {
            switch words[0] {
            case "nameserver":
                if servers.count < Self.serversMax, let server = SocketAddress(numericHost: words[1], port: Self.port) { servers.append(server) }
            case "domain": domains = [words[1]]
            case "search": domains = Array(words.dropFirst())
            case "options": for option in words.dropFirst() { set(option) }
            default: break
            }
        }
        for option in options.split(whereSeparator: \.isWhitespace) { set(String(option)) }
        if let localDomain { domains = localDomain.split(whereSeparator: \.isWhitespace).map(String.init) }
        searchDomains = domains.map(\.withoutFinalDot).filter { !$0.isEmpty }
        if servers.isEmpty { servers = [.loopback(port: Self.port), .loopbackIPv6(port: Self.port)] }
    }

    private mutating func set(_ option: String) {
        let parts = option.split(separator: ":", maxSplits: 1)
        let digits = parts.dropFirst().first?.prefix { $0.isASCII && $0.isNumber } ?? ""
        let number = digits.isEmpty ? 0 : Int(digits) ?? .max
        switch parts.first {
        case "ndots": dotsMin = min(number, 15)
        case "timeout": timeout = .seconds(Int64(min(max(number, 1), 30)))
        case "attempts": attempts = min(max(number, 1), 5)
        case "rotate": rotates = true
        case "use-vc", "usevc", "tcp": usesTCP = true
        case "single-request", "single-request-reopen": asksSingly = true
        case "no-aaaa": omitsIPv6 = true
        default: break
        }
    }

    /// The full names that `name` may stand for, in the order in which they are tried. A name with a dot at its end is complete.
    package func candidates(for name: String) -> [String] {
        guard !name.hasSuffix(".") else { return [name.withoutFinalDot].filter(DNSQuestion.isName) }
        let searched = searchDomains.map { name + "." + $0 }
        return (name.count { $0 == "." } >= dotsMin ? [name] + searched : searched + [name]).filter(DNSQuestion.isName)
    }

    /// As the system has it at this moment. The file is short, and read for each lookup.
    static var current: ResolverConfiguration {
        ResolverConfiguration(
            (try? Files.readStream("/etc/resolv.conf")) ?? [], hostName: machineName(),
            localDomain: environmentVariable("LOCALDOMAIN"), options: environmentVariable("RES_OPTIONS") ?? "")
    }
}
