import CommandLine
import EtcdBase
import EtcdSystem
import MemberFlags
import Testing

@Suite struct EtcdConfigurationTests {
    private func configuration(_ arguments: String..., environment: [(name: String, value: String)] = []) throws(UsageError) -> EtcdConfiguration {
        guard case .serve(let configuration, _) = try EtcdInvocation(arguments: arguments, environment: environment) else {
            throw UsageError("not a configuration")
        }
        return configuration
    }

    private func message(_ arguments: String..., environment: [(name: String, value: String)] = []) -> String? {
        do throws(UsageError) { _ = try EtcdInvocation(arguments: arguments, environment: environment) } catch { return error.message }
        return nil
    }

    private func warnings(_ arguments: String..., environment: [(name: String, value: String)] = []) throws(UsageError) -> [String] {
        if case .serve(_, let warnings) = try EtcdInvocation(arguments: arguments, environment: environment) { warnings } else { [] }
    }

    @Test(arguments: [
        "--max-request-bytes=99999999999", "--max-request-bytes=0", "--backend-batch-limit=-1", "--grpc-keepalive-min-time=-1s", "--metrics=all",
        "--auth-token=", "--experimental-enable-v2v3=/v2", "--auth-token=jwt,sign-method=RS256,x=y",
    ])
    func `a value without sense that etcd starts on gets a warning`(flag: String) throws {
        // The largest size of a request that is taken has etcd's warning too.
        let found = try warnings(flag).filter { !$0.hasPrefix("max-request-bytes exceeds 10 MiB") }
        #expect(found.count == 1 && found[0].hasPrefix(String(flag.prefix { $0 != "=" })), "\(found)")
    }

    @Test func `the variables that Kubernetes sets for services get no warning`() throws {
        let variables = [
            ("ETCD_PORT", "tcp://10.0.0.1:2379"), ("ETCD_SERVICE_HOST", "10.0.0.1"), ("ETCD_CLIENT_SERVICE_PORT_CLIENT", "2379"),
            ("ETCD_PORT_2379_TCP_PROTO", "tcp"),
        ]
        #expect(try warnings(environment: variables).isEmpty)
    }

    @Test func `the gates of release 3 7 are accepted, and repeated flags add up`() throws {
        let flags = ("--feature-gates=FastLeaseKeepAlive=false,PriorityRequest=true", "--feature-gates=InitialCorruptCheck=true")
        let gates = try configuration(flags.0, flags.1).featureGates
        #expect(!gates[.fastLeaseKeepAlive] && gates[.priorityRequest] && gates[.initialCorruptCheck])
        #expect(try warnings(flags.0, flags.1).count { $0.contains("has no effect here") } == 2)
    }

    @Test func `without arguments every setting is the default of release 3 6`() throws {
        let it = try configuration()
        #expect(it.name == "default" && it.dataDirectory == "default.etcd" && it.walDirectory == nil)
        #expect(it.listenClientURLs.map(\.text) == ["http://localhost:2379"] && it.advertiseClientURLs == it.listenClientURLs)
        #expect(it.listenPeerURLs.map(\.text) == ["http://localhost:2380"] && it.advertisePeerURLs == it.listenPeerURLs)
        #expect(it.initialClusterText == "default=http://localhost:2380" && it.initialClusterState == .new)
        #expect(it.heartbeatInterval == .milliseconds(100) && it.electionTimeout == .milliseconds(1000))
        #expect(it.snapshotCount == 10_000 && it.snapshotCatchUpEntries == 5000 && it.backendQuota == 2 << 30)
        #expect(it.backendBatchInterval == .milliseconds(100) && it.backendBatchLimit == 10_000)
        #expect(it.maxTxnOperations == 128 && it.maxRequestBytes == 1_572_864 && it.maxConcurrentStreams == .max)
        #expect(it.keepAliveInterval == .seconds(7200) && it.watchProgressNotifyInterval == .seconds(600))
        #expect(it.autoCompaction == .off && it.preVote && it.enableGRPCGateway && it.corsOrigins.isEmpty && it.metrics == .basic)
        #expect(it.log == EtcdConfiguration.Log())
        try it.checkBootstrap()
        try EtcdConfiguration().checkBootstrap()
    }

    @Test func `every flag's default is a valid value`() {
        for flag in EtcdFlags.set.definitions { #expect(flag.value(of: flag.defaultText) != nil, "--\(flag.name)") }
        #expect(EtcdFlags.set.definitions.count > 150)
    }

    @Test func `a name alone founds a cluster with that member`() throws {
        let it = try configuration("--name", "m1", "--initial-advertise-peer-urls=http://10.0.0.1:2380,http://10.0.0.1:2381")
        #expect(it.initialClusterText == "m1=http://10.0.0.1:2380,m1=http://10.0.0.1:2381" && it.dataDirectory == "m1.etcd")
        try it.checkBootstrap()
    }

    @Test func `the initial cluster must contain this member with the addresses that it advertises`() throws {
        let peers = "--initial-advertise-peer-urls=http://10.0.0.1:2380"
        let three = "a=http://10.0.0.1:2380,b=http://10.0.0.2:2380,c=http://10.0.0.3:2380"
        let it = try configuration("--name=a", peers, "--initial-cluster=" + three)
        #expect(it.initialCluster.map(\.name) == ["a", "b", "c"])
        try it.checkBootstrap()
        for (name, cluster, part) in [
            ("z", three, "couldn't find local name \"z\""), ("b", three, "missing from --initial-advertise-peer-urls"),
            ("a", three + ",d=http://10.0.0.3:2380", "twice"), ("a", three + ",a=http://10.0.0.9:1", "missing from --initial-advertise-peer-urls"),
        ] {
            let bad = try configuration("--name=\(name)", peers, "--initial-cluster=\(cluster)")
            do throws(UsageError) {
                try bad.checkBootstrap()
                Issue.record("\(cluster)")
            } catch { #expect(error.message.contains(part), "\(error.message)") }
        }
        #expect(message("--initial-cluster=a")!.contains("empty URL given for \"a\""))
        #expect(message("--initial-cluster=a=http://x")!.contains("member \"a\": URL address"))
    }

    @Test func `zeros stand for built-in values`() throws {
        let it = try configuration(
            "--snapshot-count=0", "--quota-backend-bytes=-1", "--watch-progress-notify-interval=1ms", "--experimental-compaction-batch-limit=7")
        #expect(it.snapshotCount == 10_000 && it.backendQuota == nil && it.watchProgressNotifyInterval == .milliseconds(100))
        #expect(it.compactionBatchLimit == 7)
        #expect(try configuration("--max-concurrent-streams=0").maxConcurrentStreams == .max)
    }

    @Test func `polling can be switched off, and lasts a millisecond at most`() throws {
        #expect(try configuration().busyPollTime == .microseconds(100))
        #expect(try configuration("--busy-poll-time=0").busyPollTime == .zero)
        for time in ["2ms", "-1us"] { #expect(message("--busy-poll-time=\(time)")?.contains("must be from 0 to 1ms") == true) }
    }

    @Test func `retention is hours, a duration or revisions`() throws {
        #expect(try configuration("--auto-compaction-retention=2").autoCompaction == .periodic(.seconds(7200)))
        #expect(try configuration("--auto-compaction-retention=5m").autoCompaction == .periodic(.seconds(300)))
        #expect(try configuration("--auto-compaction-mode=revision", "--auto-compaction-retention=1000").autoCompaction == .revision(1000))
        #expect(message("--auto-compaction-retention=x")!.contains("30m"))
        #expect(message("--auto-compaction-mode=revision", "--auto-compaction-retention=5m") == nil)
        #expect(try configuration("--auto-compaction-mode=", "--auto-compaction-retention=1").autoCompaction == .off)
        #expect(try configuration("--auto-compaction-retention=010").autoCompaction == .periodic(.seconds(36_000)))
        #expect(message("--auto-compaction-retention=-1")!.contains("negative"))
        #expect(try configuration("--auto-compaction-retention=").autoCompaction == .off)
        let both = try warnings("--auto-compaction-mode=revision", "--auto-compaction-retention=5m").joined()
        #expect(both.contains("--auto-compaction-retention \"5m\"") && both.contains("--auto-compaction-mode \"revision\""))
    }

    @Test func `addresses are checked as etcd does`() throws {
        #expect(message("--listen-client-urls=http://127.0.0.1:2379")!.contains("--advertise-client-urls is required"))
        let both = try configuration("--listen-client-urls=http://[::1]:1,unix://localhost:5", "--advertise-client-urls=https://host:1")
        #expect(both.listenClientURLs.count == 2)
        #expect(message("--listen-peer-urls=http://example.com:2380")!.contains("expected IP in URL for binding (http://example.com:2380)"))
        #expect(message("--initial-advertise-peer-urls=http://:2380")!.contains("unexpected empty host"))
        #expect(message("--listen-peer-urls=,")!.contains("no valid URLs given") && message("--listen-peer-urls=") == nil)
        #expect(message("--listen-peer-urls=localhost:2380")!.contains("--listen-peer-urls"))
    }

    @Test func `times are checked as etcd does`() {
        #expect(
            message("--heartbeat-interval=300")!.contains("--election-timeout[1000ms] should be at least as 5 times as --heartbeat-interval[300ms]"))
        #expect(message("--election-timeout=50001")!.contains("too long"))
        #expect(message("--election-timeout=50000") == nil)
        #expect(message("--heartbeat-interval=0")!.contains("more than 0"))
        #expect(message("--heartbeat-interval=18446744073709551615") != nil)
    }

    @Test func `an address with TLS needs a certificate, and a certificate its key`() throws {
        #expect(message("--listen-peer-urls=https://127.0.0.1:2380")!.contains("(--peer-cert-file, --peer-key-file) must be provided"))
        #expect(message("--listen-metrics-urls=https://127.0.0.1:1")!.contains("(--cert-file, --key-file) must be provided"))
        #expect(message("--listen-metrics-urls=https://127.0.0.1:1", "--auto-tls") == nil)
        #expect(message("--cert-file=x", "--listen-metrics-urls=https://127.0.0.1:1")!.contains("without --key-file"))
        #expect(message("--peer-client-key-file=x")!.contains("without --peer-client-cert-file"))
        #expect(message("--cipher-suites=TLS_X")!.contains("unexpected TLS cipher suite \"TLS_X\""))
        #expect(message("--tls-min-version=TLS1.3", "--cipher-suites=TLS_AES_128_GCM_SHA256")!.contains("only TLS1.3"))
        let both = message("--peer-cert-file=c", "--peer-key-file=k", "--peer-cert-allowed-cn=a", "--peer-cert-allowed-hostname=b")
        #expect(both!.contains("mutually exclusive"))
        #expect(message("--listen-client-http-urls=http://localhost:2379")!.contains("same url"))
    }

    @Test func `flags for clients and for members demand certificates on their own listeners`() throws {
        let own = TLSSettings.Identity(certificateFile: "c", keyFile: "k")
        let https = "--listen-metrics-urls=https://127.0.0.1:1"
        let plain = try configuration(https, "--cert-file=c", "--key-file=k").clientSecurity
        #expect(plain.identity == own && !plain.listening(as: own).verifiesPeer)
        let trusting = try configuration(https, "--cert-file=c", "--key-file=k", "--trusted-ca-file=ca").clientSecurity.listening(as: own)
        #expect(trusting.verifiesPeer && !trusting.namesUsers && !trusting.checksClientAddress)
        let naming = try configuration(https, "--cert-file=c", "--key-file=k", "--client-cert-auth").clientSecurity.listening(as: own)
        #expect(naming.verifiesPeer && naming.namesUsers)
        let peer = try configuration(
            "--peer-cert-file=c", "--peer-key-file=k", "--peer-trusted-ca-file=ca", "--peer-client-cert-file=d", "--peer-client-key-file=l",
            "--peer-cert-allowed-cn=m1,m2", "--peer-crl-file=r"
        ).peerSecurity
        let listening = peer.listening(as: own)
        #expect(listening.checksClientAddress && listening.allowedNames == ["m1", "m2"] && listening.revocationsFile == "r")
        let connecting = peer.connecting(as: own)
        #expect(connecting.identity?.certificateFile == "d" && connecting.verifiesPeer && connecting.revocationsFile == "r")
        let automatic = try configuration("--peer-auto-tls", "--peer-client-cert-auth").peerSecurity
        #expect(!automatic.listening(as: own).verifiesPeer && !automatic.connecting(as: own).verifiesPeer)
    }

    @Test func `a proxy needs no address that it advertises`() throws {
        let proxy = try configuration("--proxy=readonly", "--proxy-dial-timeout=7", "--listen-client-urls=http://127.0.0.1:1").proxy
        #expect(proxy?.isReadOnly == true && proxy?.dialTimeout == .milliseconds(7) && proxy?.readTimeout == .zero)
        #expect(try configuration("--proxy=off").proxy == nil && configuration("--proxy=on").proxy?.isReadOnly == false)
        #expect(message("--proxy=off", "--listen-client-urls=http://127.0.0.1:1")!.contains("--advertise-client-urls is required"))
    }

    @Test func `signed tokens need their key, and explicit defaults are accepted`() throws {
        #expect(message("--auth-token=jwt")!.contains("authentication"))
        #expect(message("--auth-token=simple", "--enable-v2=false", "--tls-min-version=TLS1.2", "--proxy=off") == nil)
    }

    @Test func `members are found in one way only`() throws {
        let dns = try configuration("--name=a", "--discovery-srv=example.com", "--discovery-srv-name=blue")
        #expect(dns.discovery == .dns(domain: "example.com", suffix: "blue") && dns.initialClusterText == "a=http://localhost:2380")
        #expect(try configuration("--discovery=http://x/token").discovery == .url("http://x/token", proxy: nil))
        let registry = try configuration(
            "--discovery-token=t", "--discovery-endpoints=b:1,a:1", "--discovery-user=u:p:q", "--discovery-insecure-skip-tls-verify")
        guard case .registry(let settings) = registry.discovery else { throw UsageError("no registry") }
        #expect(settings.endpoints == ["b:1", "a:1"] && settings.user == "u" && settings.password == "p:q" && settings.isTLSDefault)
        #expect(message("--discovery-srv=a", "--initial-cluster=default=http://localhost:2380")!.contains("multiple discovery or bootstrap flags"))
        #expect(message("--discovery-token=t")!.contains("both --discovery-token and --discovery-endpoints must be set"))
        #expect(message("--discovery=http://x")!.contains("the token is missing"))
        #expect(message("--discovery=x/token")!.contains("scheme must be http or https"))
        #expect(message("--discovery=http://x/t", "--discovery-proxy=p:1", "--discovery-cert=c")!.contains("cannot be set together"))
        #expect(message("--discovery=http://x/t", "--initial-cluster-state=existing")!.contains("etcdctl member add"))
        #expect(message("--discovery-srv=a", "--initial-cluster-state=existing") == nil)
    }

    @Test func `the v2 API is on, and open to everybody only when asked for`() throws {
        #expect(try configuration().enableV2 && !configuration().isV2Open)
        #expect(try configuration("--enable-v2").isV2Open)
        #expect(try !configuration("--enable-v2=false").enableV2 && !configuration("--enable-v2=false").isV2Open)
        #expect(message("--enable-v2", "--experimental-enable-v2v3=/v2")!.contains("--experimental-enable-v2v3 \"/v2\""))
        guard case .serve(_, let warnings) = try EtcdInvocation(arguments: ["--v2-deprecation=gone"], environment: []) else { return }
        #expect(warnings == ["--v2-deprecation has no effect here: the v2 API stays; --enable-v2=false turns it off"])
    }

    @Test func `feature gates are those of release 3 6, and each excludes its older flag`() throws {
        let gates = try configuration("--feature-gates=LeaseCheckpoint=1,LeaseCheckpointPersist=t,CompactHashCheck=false").featureGates
        #expect(gates[.leaseCheckpoint] && gates[.leaseCheckpointPersist] && !gates[.compactHashCheck] && !gates[.initialCorruptCheck])
        let alpha = try configuration("--feature-gates=AllAlpha=true,InitialCorruptCheck=false").featureGates
        #expect(alpha[.setMemberLocalAddress] && alpha[.leaseCheckpoint] && !alpha[.initialCorruptCheck] && alpha[.sharedTransactionBuffer])
        #expect(try configuration("--experimental-initial-corrupt-check").featureGates[.initialCorruptCheck])
        #expect(try configuration("--experimental-compact-hash-check-enabled=false").compactHashCheckInterval == nil)
        let both = message("--experimental-initial-corrupt-check", "--feature-gates=InitialCorruptCheck=true")!
        #expect(both.contains("--experimental-initial-corrupt-check \"true\"") && both.contains("at the same time"))
        #expect(message("--feature-gates=LeaseCheckpointPersist=true")!.contains("requires enabling feature gate LeaseCheckpoint"))
        #expect(message("--experimental-enable-lease-checkpoint-persist")!.contains("requires"))
        #expect(message("--feature-gates=LeaseChekpoint=true")!.contains("did you mean LeaseCheckpoint?"))
        #expect(message("--feature-gates=LeaseCheckpoint")!.contains("Name=true"))
        #expect(message("--feature-gates=LeaseCheckpoint=maybe")!.contains("Name=true"))
        guard case .serve(_, let warnings) = try EtcdInvocation(arguments: ["--feature-gates=StopGRPCServiceOnDefrag=true"], environment: [])
        else { return }
        #expect(warnings == ["feature gate StopGRPCServiceOnDefrag has no effect here: a member goes on serving while it defragments"])
    }

    @Test func `levels have zap's names, and one log file can be kept short`() throws {
        for (text, level) in [("DEBUG", LogLevel.debug), ("dpanic", .panic), ("", .info), ("Warn", .warn)] {
            #expect(try configuration("--log-level=\(text)").log.level == level, "\(text)")
        }
        let outputs = "--log-outputs=stderr,/tmp/x.log"
        #expect(try configuration(outputs).log.rotation == nil)
        var rules = RollingFileRules()
        #expect(try configuration(outputs, "--enable-log-rotation").log.rotation == rules)
        rules.bytesMax = 5 << 20
        rules.ageMax = .seconds(2 * 86_400)
        rules.earlierFilesMax = 3
        rules.compresses = true
        let json = #"--log-rotation-config-json={"maxsize": 5, "maxage": 2, "maxbackups": 3, "localtime": false, "compress": true}"#
        #expect(try configuration(outputs, "--enable-log-rotation", json).log.rotation == rules)
        for (text, part) in [
            ("{", "improperly formatted"), ("5", "expected {"), (#"{"maxsize": "a"}"#, "maxsize must be a number"),
            (#"{"maxsize": -1}"#, "maxsize must be a number"), (#"{"compress": 1}"#, "compress must be true or false"),
        ] {
            #expect(message(outputs, "--enable-log-rotation", "--log-rotation-config-json=\(text)")!.contains(part), "\(text)")
        }
        let loose = [
            outputs, "--enable-log-rotation",
            #"--log-rotation-config-json={"MaxSize": 5, "maxAge": 2, "maxbackups": 3, "Compress": true, "filename": "x"}"#,
        ]
        guard case .serve(let accepted, let warnings) = try EtcdInvocation(arguments: loose, environment: []) else { return }
        #expect(accepted.log.rotation == rules)
        #expect(warnings.count == 1 && warnings[0].hasSuffix("the unknown key filename has no effect"))
        #expect(message("--enable-log-rotation")!.contains("requires one file path"))
        #expect(message("--enable-log-rotation", "--log-outputs=a,b")!.contains("requires one file path"))
        #expect(message("--log-outputs=systemd/journal,stderr")!.contains("cannot be combined"))
    }

    @Test func `typing errors and contradicting settings are refused with advice`() {
        #expect(message("--snapshot-cuont=5")!.contains("did you mean --snapshot-count?"))
        #expect(message("--name=a", environment: [("ETCD_NAME", "b")])!.contains("ETCD_NAME"))
        #expect(message("--log-level=loud")!.contains("debug, info"))
        #expect(message("--log-outputs=default,stdout")!.contains("default"))
        #expect(message("--client-urls=http://x:1")!.contains("did you mean --listen-client-urls or --advertise-client-urls"))
        #expect(message("--experimental-max-learners=3")!.contains("did you mean --max-learners?"))
        #expect(message("--debug")!.contains("use --log-level=debug"))
        #expect(message("--compact-hash-check-time=0s", "--feature-gates=CompactHashCheck=false")!.contains("more than 0"))
        #expect(message("--self-signed-cert-validity=0") == nil && message("--self-signed-cert-validity=0", "--auto-tls") != nil)
    }

    @Test func `traces are sent only when that is asked for, and under the older names too`() throws {
        #expect(try configuration("--distributed-tracing-sampling-rate=-1").tracing == nil)
        let it = try #require(
            try configuration(
                "--experimental-enable-distributed-tracing", "--distributed-tracing-address=[::1]:4318", "--distributed-tracing-service-name=shop",
                "--distributed-tracing-sampling-rate=1000000"
            ).tracing)
        #expect(it.host == "::1" && it.port == 4318 && it.serviceName == "shop" && it.samplesPerMillion == 1_000_000 && it.instanceID.isEmpty)
        #expect(message("--enable-distributed-tracing", "--distributed-tracing-sampling-rate=1000001")!.contains("from 0 to 1000000"))
        #expect(message("--enable-distributed-tracing", "--distributed-tracing-address=collector")!.contains("expected host:port"))
    }

    @Test func `variables in a file take the place of those in the environment`() throws {
        let path = "environment-\(UInt64.random(in: 0 ... .max)).tmp"
        func write(_ text: String) throws { try Files.replace(path, with: Bytes(text)) }
        defer { try? Files.remove(path) }
        try write(
            """
            # settings
            ETCD_NAME='m 1'
              export ETCD_MAX_WALS = 3

            ETCD_INITIAL_CLUSTER_TOKEN="a \\"b\\" c"   \("")
            DAEMON_ARGS=--unsafe
            ETCD_DATA_DIR=
            """)
        for (arguments, variables) in [(["--environment-file", path], []), ([], [(name: "ETCD_ENVIRONMENT_FILE", value: path)])] {
            let environment = variables + [(name: "ETCD_NAME", value: "other"), (name: "ETCD_MAX_SNAPSHOTS", value: "2")]
            guard case .serve(let it, let warnings) = try EtcdInvocation(arguments: arguments, environment: environment) else { return }
            #expect(it.name == "m 1" && it.maxWALs == 3 && it.maxSnapshots == 2 && it.initialClusterToken == "a \"b\" c" && warnings.isEmpty)
            #expect(it.settings?.differences(from: try configuration().settings!).contains("max-wals") == true)
        }
        #expect(message("--environment-file=\(path)", "--max-wals=4")!.contains("ETCD_MAX_WALS"))
        #expect(message("--environment-file=/nowhere/x")!.contains("/nowhere/x"))
        for text in ["ETCD_NAME", "ETCD_NAME='a", "\nA B=c"] {
            try write(text)
            #expect(try warnings("--environment-file=\(path)").joined().contains("line \(text.hasPrefix("\n") ? 2 : 1)"), "\(text)")
        }
    }

    @Test func `help shows the flags by section, and the version can be requested`() throws {
        guard case .help(let text) = try EtcdInvocation(arguments: ["-h"], environment: []) else {
            Issue.record("no help")
            return
        }
        #expect(text.contains("Addresses:\n") && text.contains("  --snapshot-count '10000'\n"))
        guard case .version = try EtcdInvocation(arguments: ["--version"], environment: []) else {
            Issue.record("no version")
            return
        }
    }

    @Test func `warnings report settings that are probably unintended`() throws {
        guard
            case .serve(_, let warnings) = try EtcdInvocation(
                arguments: ["--unsafe-no-fsync", "--quota-backend-bytes=200000000000", "--vv"], environment: [("ETCD_FOO", "1")])
        else { return }
        #expect(warnings.count == 4, "\(warnings)")
    }
}
