import BackupService
import CommandLine
import Confd
import DiscoveryService
import EtcdSystem
import EtcdctlCommands
import EtcdutlCommands
import Glibc
import Member
import Metad
import Proxy

/// One executable that contains all programs of the suite. The name under which it is called selects the program; the image holds
/// the file once, under all names. Each program behaves as its separate executable.
enum SuiteProgram: String, CaseIterable {
    case etcd, etcdctl, etcdutl
    case discovery = "etcd-discovery"
    case backup = "etcd-backup"
    case proxy = "etcd-proxy"
    case admin = "etcd-admin"
    case confd = "etcd-confd"
    case metad = "etcd-metad"

    static let ownName = "etcd-suite"

    /// The names of the programs that these replace, which users' scripts and units call.
    private static let shortNames: [String: SuiteProgram] = ["confd": .confd, "metad": .metad]

    private static func named(_ name: String) -> SuiteProgram? { SuiteProgram(rawValue: name) ?? shortNames[name] }

    /// `words` begins with the name under which the process was called. Under its own name, the first argument is the program's
    /// name.
    static func run(_ words: [String]) -> Never {
        let called = words.first.map(baseName) ?? ownName
        if let program = named(called) { program.run(Array(words.dropFirst()), as: called) }
        guard called == ownName else {
            refuse("\"\(called)\" is not the name of one of its programs")
        }
        guard words.count > 1 else {
            refuse("which program? Call it by a program's name, or give that as the first argument")
        }
        guard let program = named(words[1]) else {
            refuse("\"\(words[1])\" is not one of its programs")
        }
        program.run(Array(words.dropFirst(2)), as: words[1])
    }

    private func run(_ arguments: [String], as name: String) -> Never {
        switch self {
        case .etcd:
            Signals.block()
            EtcdProgram.run(arguments, commands: ProxyProgram.commandsOfEtcd, proxy: ProxyProgram.serveAsEtcd)
        case .etcdctl: EtcdctlProgram.run(arguments)
        case .etcdutl: EtcdutlProgram.run(arguments)
        case .admin: AdminProgram.run(arguments)
        case .discovery:
            Signals.block()
            DiscoveryProgram.run(arguments)
        case .backup:
            Signals.block()
            BackupProgram.run(arguments)
        case .proxy:
            Signals.block()
            ProxyProgram.run(arguments)
        case .confd:
            Signals.block()
            ConfdProgram.run(arguments, calledAs: name)
        case .metad:
            Signals.block()
            MetadProgram.run(arguments)
        }
    }

    private static func refuse(_ reason: String) -> Never {
        let names = allCases.map(\.rawValue).joined(separator: ", ")
        StandardStreams.errorLine("\(ownName): \(reason); its programs are \(names)")
        exit(2)
    }

    private static func baseName(_ path: String) -> String {
        path.split(separator: "/").last.map(String.init) ?? path
    }
}
