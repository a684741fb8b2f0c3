import EtcdBase
import EtcdSystem
import MemberFlags
import Testing

@testable import CommandLine

@Suite struct BitnamiSettingsTests {
    /// The files of the image etcd-swift:compat, below a temporary directory.
    private final class Container {
        let root = "/tmp/etcd-bitnami-\(Entropy.number())"
        var program = "/usr/local/bin/etcd"
        var dataDirectory: String { root + "/bitnami/etcd/data" }

        init(_ files: [String: String] = [:]) throws {
            for (name, text) in files.merging(["/opt/bitnami/etcd/bin/etcd": ""], uniquingKeysWith: { own, _ in own }) {
                try Files.makeDirectories(Files.directory(of: root + name))
                try Files.replace(root + name, with: Bytes(text))
            }
        }

        deinit { try? Files.removeTree(root) }

        func start(_ variables: [String: String], _ arguments: String...) throws -> (flags: EtcdConfiguration, warnings: [String]) {
            let invocation = try EtcdInvocation(arguments: arguments, environment: variables.map { ($0.key, $0.value) }, program: program, root: root)
            guard case .serve(let flags, let warnings) = invocation else { throw UsageError("no member is started") }
            return (flags, warnings)
        }
    }

    private func open(_ more: [String: String] = [:]) -> [String: String] { ["ALLOW_NONE_AUTHENTICATION": "yes"].merging(more) { $1 } }

    @Test func `a variable of the bitnami image brings its defaults`() throws {
        let container = try Container()
        for variables in [open(), ["ETCD_ROOT_PASSWORD": "secret"]] {
            let (flags, warnings) = try container.start(variables)
            #expect(flags.listenClientURLs.map(\.text) == ["http://0.0.0.0:2379"] && flags.dataDirectory == container.dataDirectory)
            #expect(flags.imageNote != nil && warnings.isEmpty)
            #expect(!"\(flags)".contains("secret"))
        }
    }

    @Test func `the defaults of etcd stay without such a variable, with its flags, and outside of the image`() throws {
        let (container, other) = (try Container(), try Container())
        try Files.removeTree(other.root + "/opt")
        let starts = [try container.start([:]), try container.start(open(), "--data-dir=default.etcd"), try other.start(open())]
        for (flags, _) in starts {
            #expect(flags.listenClientURLs.map(\.text) == ["http://localhost:2379"] && flags.dataDirectory == "default.etcd")
        }
        #expect(starts.map(\.warnings.count) == [0, 1, 1])
    }

    @Test func `the data directory is where the data or the volume is`() throws {
        let official = try Container(["/proc/self/mounts": "overlay / overlay rw 0 0\n/dev/a /var/lib/etcd ext4 rw 0 0\n"])
        #expect(try official.start(open()).flags.dataDirectory == "default.etcd")
        #expect(try official.start(open(["ETCD_DATA_DIR": "/nowhere"])).flags.dataDirectory == "/nowhere")
        let mounted = try Container(["/proc/self/mounts": "overlay / overlay rw 0 0\n/dev/a /bitnami ext4 rw 0 0\n"])
        #expect(try mounted.start([:]).flags.dataDirectory == mounted.dataDirectory)
        #expect(try mounted.start([:]).flags.listenClientURLs.map(\.text) == ["http://localhost:2379"])
        let old = try Container(["/bitnami/etcd/data/member/snap/db": "", "/own/member/snap/db": ""])
        #expect(try old.start(open(["ETCD_DATA_DIR": "/nowhere"])).flags.dataDirectory == old.dataDirectory)
        #expect(try old.start(open(["ETCD_DATA_DIR": old.root + "/own"])).flags.dataDirectory == old.root + "/own")
    }

    @Test func `a container that comes from the unprivileged image keeps its data directory`() throws {
        let mounted = try Container(["/proc/self/mounts": "overlay / overlay rw 0 0\n/dev/a /etcd-data ext4 rw 0 0\n"])
        let filled = try Container(["/etcd-data/default.etcd/member/snap/lmdb": ""])
        for container in [mounted, filled] {
            for variables in [[:], ["ETCD_ROOT_PASSWORD": "secret"]] {
                #expect(try container.start(variables).flags.dataDirectory == container.root + "/etcd-data/default.etcd")
            }
        }
    }

    @Test func `a volume of the bitnami image in another image gets a warning`() throws {
        let container = try Container(["/bitnami/etcd/data/member/snap/db": ""])
        try Files.removeTree(container.root + "/opt")
        #expect(try container.start(["ETCD_ROOT_PASSWORD": "secret"]).warnings.contains { $0.contains("etcd-swift:compat") })
    }

    @Test func `the configuration file is read, and variables with CFG change it`() throws {
        let container = try Container(["/opt/bitnami/etcd/conf/etcd.yaml": "name: from-file\nmax-txn-ops: 5\n"])
        let flags = try container.start(open(["ETCD_CFG_MAX_TXN_OPS": "7", "ETCD_CFG_CLIENT_AUTO_TLS": "true"])).flags
        #expect(flags.name == "from-file" && flags.maxTxnOperations == 7 && flags.settings?.bool("auto-tls") == true)
        #expect(flags.listenClientURLs.map(\.text) == ["http://localhost:2379"] && flags.dataDirectory == container.dataDirectory)
    }

    @Test(arguments: ["etcd", "/opt/bitnami/etcd/bin/etcd"])
    func `a command of the user's own gets the defaults, and warnings in place of refusals`(program: String) throws {
        let container = try Container()
        container.program = program
        let (flags, warnings) = try container.start(["ALLOW_NONE_AUTHENTICATION": "no", "ETCD_START_FROM_SNAPSHOT": "yes"])
        #expect(flags.listenClientURLs.map(\.text) == ["http://0.0.0.0:2379"] && flags.dataDirectory == container.dataDirectory)
        #expect(warnings.count { $0.contains("a command of its own") } == 2)
    }

    @Test func `host names stand for members`() throws {
        let variables = open(["ETCD_NAME": "a", "ETCD_INITIAL_CLUSTER": "a,b", "ETCD_INITIAL_ADVERTISE_PEER_URLS": "http://a:2390"])
        #expect(try Container().start(variables).flags.initialClusterText == "a=http://a:2390,b=http://b:2390")
    }

    @Test(arguments: [
        (["ALLOW_NONE_AUTHENTICATION": "no"], "ETCD_ROOT_PASSWORD is empty or not set"),
        (["ETCD_NAME_FILE": "/nowhere"], "ETCD_NAME_FILE: could not open /nowhere"),
        (["ETCD_CFG_MAX_TXN_OPS": "many"], "\"many\" for ETCD_CFG_MAX_TXN_OPS"),
        (["ETCD_START_FROM_SNAPSHOT": "yes", "ETCD_INIT_SNAPSHOT_FILENAME": "db"], "etcdutl snapshot restore /init-snapshot/db"),
    ])
    func `what cannot be done stops the start`(variables: [String: String], said: String) throws {
        let error = #expect(throws: UsageError.self) { try Container().start(open(variables)) }
        #expect(error?.message.contains(said) == true)
    }
}
