import CommandLine
import EtcdBase
import Glibc
import MemberFlags
import Testing

/// Writes `text` into a new file, which the caller removes.
private func file(_ text: String) -> String {
    var template = Array("/tmp/etcd-configuration-XXXXXX".utf8CString)
    let descriptor = unsafe template.withUnsafeMutableBufferPointer { unsafe mkstemp($0.baseAddress!) }
    precondition(descriptor >= 0)
    let bytes = Array(text.utf8)
    let written = unsafe bytes.withUnsafeBytes { unsafe write(descriptor, $0.baseAddress, $0.count) }
    precondition(written == bytes.count)
    close(descriptor)
    return String(decoding: template.dropLast().map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
}

private struct Loaded {
    var configuration: EtcdConfiguration
    var warnings: [String]
}

private func load(_ text: String, _ arguments: [String] = [], environment: [(name: String, value: String)] = []) throws -> Loaded {
    let path = file(text)
    defer { unsafe unlink(path) }
    guard
        case .serve(let configuration, let warnings) = try EtcdInvocation(
            arguments: ["--config-file", path] + arguments, environment: environment)
    else { preconditionFailure("not a call to serve") }
    let nameless = warnings.map { $0.split(separator: path, omittingEmptySubsequences: false).joined(separator: "FILE") }
    return Loaded(configuration: configuration, warnings: nameless)
}

private func refusal(_ text: String) -> String? {
    let path = file(text)
    defer { unsafe unlink(path) }
    do throws(UsageError) { _ = try EtcdInvocation(arguments: ["--config-file=\(path)"], environment: []) } catch {
        return error.message.split(separator: path, omittingEmptySubsequences: false).joined(separator: "FILE")
    }
    return nil
}

@Suite struct ConfigurationFileTests {
    @Test func `a file sets the same settings as flags`() throws {
        let loaded = try load(
            """
            # A member as etcd's sample file has it.
            name: 's1'
            data-dir: /data
            snapshot-count: 5000
            heartbeat-interval: 200
            election-timeout: 2000
            quota-backend-bytes: 0
            listen-client-urls: http://localhost:12379
            advertise-client-urls: http://localhost:12379,http://127.0.0.1:12380
            backend-batch-interval: 50000000
            watch-progress-notify-interval: 5s
            pre-vote: false
            strict-reconfig-check: true
            cors:
            log-outputs: [stderr]
            socket-options:
              reuse-port: true
            """)
        #expect(loaded.configuration.name == "s1")
        #expect(loaded.configuration.dataDirectory == "/data")
        #expect(loaded.configuration.snapshotCount == 5000)
        #expect(loaded.configuration.heartbeatInterval == .milliseconds(200))
        #expect(loaded.configuration.electionTimeout == .milliseconds(2000))
        #expect(loaded.configuration.advertiseClientURLs.count == 2)
        #expect(loaded.configuration.backendBatchInterval == .milliseconds(50))
        #expect(loaded.configuration.watchProgressNotifyInterval == .seconds(5))
        #expect(!loaded.configuration.preVote)
        #expect(loaded.configuration.log.outputs == ["stderr"])
        #expect(loaded.configuration.socketReusePort)
        #expect(loaded.warnings.isEmpty)
    }

    private func configuration(environmentFile text: String) throws -> EtcdConfiguration {
        let path = file(text)
        defer { unsafe unlink(path) }
        guard case .serve(let configuration, _) = try EtcdInvocation(arguments: ["--environment-file", path], environment: [])
        else { preconditionFailure("not a call to serve") }
        return configuration
    }

    @Test func `an environment file may have the line ends of Windows`() throws {
        let read = try configuration(environmentFile: "# settings\r\nETCD_NAME=a\r\n\r\nETCD_SNAPSHOT_COUNT=\"77\"\r\n")
        #expect(read.name == "a" && read.snapshotCount == 77)
    }

    @Test func `a file that sets nothing is told from others`() throws {
        #expect(try load("").configuration.settings?.isFileEmpty == true)
        #expect(try load("unknown: 1").configuration.settings?.isFileEmpty == true)
        #expect(try load("name: a").configuration.settings?.isFileEmpty == false)
        #expect(try configuration(environmentFile: "# ETCD_NAME=a\nPATH=/bin\n").settings?.isFileEmpty == true)
        #expect(try configuration(environmentFile: "ETCD_NAME=a").settings?.isFileEmpty == false)
    }

    @Test func `JSON is accepted too`() throws {
        let loaded = try load(#"{"name": "j", "snapshot-count": 7, "log-outputs": ["stdout"]}"#)
        #expect(loaded.configuration.name == "j" && loaded.configuration.snapshotCount == 7)
    }

    @Test func `if a file is given, everything else is ignored with a warning`() throws {
        let loaded = try load("name: a", ["--name", "b", "--snapshot-count=9"], environment: [(name: "ETCD_MAX_WALS", value: "3")])
        #expect(loaded.configuration.name == "a" && loaded.configuration.snapshotCount == 10_000 && loaded.configuration.maxWALs == 5)
        let ignored = loaded.warnings.filter { $0.contains("is ignored") }
        #expect(ignored.count == 3 && ignored.contains { $0.contains("ETCD_MAX_WALS") })
    }

    @Test func `the file may come from the environment`() throws {
        let path = file("name: e")
        defer { unsafe unlink(path) }
        guard case .serve(let configuration, _) = try EtcdInvocation(arguments: [], environment: [(name: "ETCD_CONFIG_FILE", value: path)]) else {
            preconditionFailure("not a call to serve")
        }
        #expect(configuration.name == "e")
    }

    @Test func `an empty file leaves all defaults`() throws {
        #expect(try load("").configuration.name == "default")
        #expect(try load("# nothing\n---\n").configuration.name == "default")
    }

    @Test func `an unknown key is ignored with a warning that suggests the most similar one`() throws {
        let loaded = try load("name: a\nsnapshot-cuont: 5\n")
        #expect(loaded.configuration.snapshotCount == 10_000)
        #expect(loaded.warnings == ["FILE, line 2: unknown key snapshot-cuont is ignored; did you mean snapshot-count?"])
    }

    @Test(arguments: [
        ("name: a\nsnapshot-count: many\n", "invalid value \"many\" for snapshot-count (FILE, line 2): expected a whole number that is not negative"),
        ("listen-client-urls: localhost:2379", "(FILE, line 1)"),
        ("name: [a, b]", "FILE, line 1: name: one value is expected, not a list"),
        ("snapshot-count: 1.5", "expected a whole number"),
        ("snapshot-count: 1e30", "expected a whole number"),
        ("socket-options:\n\treuse-port: true", "indent with spaces"),
        ("name:\u{A0}a\ndata-dir: b", "no-break space on line 1"),
        ("<<: 3", "<< needs a map"),
        ("a: &a [*a]", "no value before the alias *a"),
        ("name: a\n- b\n", "the configuration file FILE cannot be read: line 2:"),
        ("a: 1\nname: *x\n", "line 2: no value before the alias *x"),
        ("- a\n", "holds no keys"),
        ("socket-options: 3\n", "FILE, line 1: socket-options: expected keys below it"),
        ("peer-transport-security:\n  cert-file: x.pem\n", "without --peer-key-file"),
        ("name: \"\\xff\\xfe", "the configuration file FILE cannot be read"),
    ])
    func `an invalid file is refused with the position`(_ text: String, _ expected: String) throws {
        let message = try #require(refusal(text))
        #expect(message.contains(expected), "\(message)")
    }

    @Test func `what is overridden gets a warning, unless it came from a merge`() throws {
        let loaded = try load("<<: {max-wals: 1}\nmax-wals: 2\nname: a\nname: b\nNAME: c\n---\nname: d\n")
        #expect(loaded.configuration.maxWALs == 2 && loaded.configuration.name == "b")
        #expect(
            loaded.warnings == [
                "FILE, line 3: name is ignored: it is given again on line 4",
                "FILE, line 6: the first document ends here, and what follows is ignored",
                "FILE, line 5: NAME is ignored: name on line 4 sets the same",
            ])
        #expect(try load("name: a\n---\n").warnings.isEmpty)
    }

    @Test func `a text stays as it is written, and so does a name with a comma in a list`() throws {
        let it = try load("name: 010\ninitial-cluster-token: yes\nproxy: off\npeer-transport-security: {allowed-cn: ['a, b']}").configuration
        #expect(it.name == "010" && it.initialClusterToken == "yes" && it.proxy == nil && it.peerSecurity.allowedNames == ["a, b"])
    }

    @Test func `folded lists may have spaces after their commas`() throws {
        let it = try load("name: b\ninitial-cluster: >\n  a=http://a:1,\n  b=http://b:1\nfeature-gates: >\n  LeaseCheckpoint=true,\n").configuration
        #expect(it.initialClusterText == "a=http://a:1,b=http://b:1" && it.featureGates[.leaseCheckpoint])
    }

    @Test func `an older key beside its new name is refused only if their values differ`() {
        #expect(refusal("experimental-compaction-batch-limit: 5\ncompaction-batch-limit: 5") == nil)
        #expect(refusal("experimental-compaction-batch-limit: 5\ncompaction-batch-limit: 6")?.contains("at the same time") == true)
    }

    @Test(arguments: ["[*, *, *, *, *, *, *, *, *]", "{<<: [*, *, *, *, *, *, *, *, *]}"])
    func `aliases that expand to more than 1 MiB are refused`(level: String) {
        let levels = (1...12).map { "a\($0): &a\($0) " + level.split(separator: "*").joined(separator: "*a\($0 - 1)") }
        #expect(refusal("a0: &a0 {a: b}\n" + levels.joined(separator: "\n"))?.contains("aliases expand to more than 1 MiB") == true)
    }

    @Test func `a missing file is named`() {
        var message = ""
        do throws(UsageError) {
            _ = try EtcdInvocation(arguments: ["--config-file=/nowhere/etcd.yaml"], environment: [])
        } catch {
            message = error.message
        }
        #expect(message.contains("/nowhere/etcd.yaml") && message.contains("No such file"))
    }

    @Test func `excessive nesting is refused`() {
        #expect(refusal(String(repeating: "[", count: 5000))?.contains("cannot be read") == true)
        #expect(refusal("name: " + String(repeating: "[", count: 40) + String(repeating: "]", count: 40))?.contains("nested more than") == true)
    }
}
