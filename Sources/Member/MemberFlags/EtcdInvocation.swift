import CommandLine
import EtcdBase

/// What a command line of `etcd` requests.
package enum EtcdInvocation: Sendable {
    /// Warnings are to be logged once there is a logger.
    case serve(EtcdConfiguration, warnings: [String])
    case help(String)
    case version

    /// `arguments` without the program's name. Throws the text to print, with the exit status. Tests have the files of a container below `root`.
    /// `program` is the name by which it was called; nil: as by an image's default command.
    package init(arguments: [String], environment: [(name: String, value: String)], program: String? = nil, root: String = "") throws(UsageError) {
        var bitnami = BitnamiSettings(root: root, program: program)
        var rootPassword: RootPassword?
        var credentials: MachineCredentials?
        var settings = try EtcdFlags.set.parse(arguments, environment: environment) { variables, settings throws(UsageError) in
            if let compose = ComposeEnvironment(variables) {
                variables = compose.ofMember
                for warning in compose.warnings { settings.warn(warning) }
            }
            credentials = try EtcdConfiguration.credentials(completing: &variables, settings)
            rootPassword = try RootPassword(variables)
            // An empty variable in an environment file does not take the password away.
            if rootPassword == nil { rootPassword = try RootPassword(Variables(environment)) }
            if rootPassword == nil, variables.names.contains(where: { $0.hasPrefix(RootPassword.variable) }) {
                settings.warn("neither \(RootPassword.variable) nor \(RootPassword.fileVariable) has a value: authentication stays as it is")
            }
            try bitnami.take(from: &variables, &settings, hasPassword: rootPassword != nil)
            (variables[RootPassword.variable], variables[RootPassword.fileVariable]) = (nil, nil)
        }
        if settings.wantsHelp {
            self = .help(EtcdInvocation.helpText)
        } else if settings.wantsVersion {
            self = .version
        } else {
            try bitnami.complete(&settings, of: EtcdFlags.set)
            var configuration = try EtcdConfiguration(settings)
            (configuration.rootPassword, configuration.imageNote) = (rootPassword, bitnami.note)
            if let credentials { configuration.take(credentials) }
            configuration.isInCompatImage = bitnami.isCompatImage
            self = .serve(configuration, warnings: settings.warnings + configuration.warnings + EtcdInvocation.replacedValues(settings))
        }
    }

    /// This process runs in the image etcd-swift:compat.
    package static var isInCompatImage: Bool { BitnamiSettings(root: "", program: nil).isCompatImage }

    private static func replacedValues(_ settings: FlagSettings) -> [String] {
        let timeouts = ["raft-read-timeout", "raft-write-timeout"].filter { settings.duration($0) < .seconds(5) }
            .map { "\($0) increased to minimum value: 5s" }
        let cost = settings.uint("bcrypt-cost")
        guard !EtcdConfiguration.bcryptCosts.contains(cost) else { return timeouts }
        return timeouts + ["bcrypt-cost is \(cost) and must be from 4 to 31; using 10"]
    }

    private static var helpText: String {
        """
        Usage:
          etcd [flags]      run a member
          etcd --config-file FILE
                            run a member with the settings in a YAML file
          etcd healthcheck  check whether a running member is alive
          etcd --version    print the version
          etcd --help       print this text

        Every flag can be given as an environment variable: --snapshot-count is ETCD_SNAPSHOT_COUNT. If both are set, they must agree.
        On SIGHUP, the member reloads --config-file or --environment-file. Changes to log-level, quota-backend-bytes and the TLS flags apply
        immediately, and the log lists the changes that need a restart.
        With ETCD_ROOT_PASSWORD or ETCD_ROOT_PASSWORD_FILE, the member adds the user root, enables authentication, and requires clients to log in.

        Examples:
          etcd --data-dir /var/lib/etcd
                            a single member, for clients on this machine
          etcd --name m1 --data-dir /var/lib/etcd --initial-cluster m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380,m3=http://10.0.0.3:2380 \\
              --listen-peer-urls http://10.0.0.1:2380 --initial-advertise-peer-urls http://10.0.0.1:2380 \\
              --listen-client-urls http://10.0.0.1:2379 --advertise-client-urls http://10.0.0.1:2379
                            the first of three members that bootstrap a cluster; start the others in the same way

        """ + EtcdFlags.set.help
    }
}

extension EtcdConfiguration {
    /// Warnings about settings that are allowed but probably unintended.
    var warnings: [String] {
        var warnings = notes
        if let quota = backendQuota, quota > 100 << 30 { warnings.append("quota-backend-bytes exceeds 100 GiB, the largest size that is tested") }
        if maxRequestBytes > 10 << 20 { warnings.append("max-request-bytes exceeds 10 MiB, the largest size etcd recommends") }
        if unsafeNoFsync { warnings.append("unsafe-no-fsync: data will be lost if the machine crashes") }
        return warnings + featureGates.warnings + securityWarnings + rotationWarnings
    }
}
