import CommandLine
import EtcdBase
import TextFormats

/// The flags of `etcd-confd`, and their names as variables and in confd.toml.
enum ConfdFlags {
    static let all = backend + general + checks + ignored

    /// These can also stand in the table `[backend]` of a resource.
    static let backend: [CommandFlag] = [
        CommandFlag("backend", nil, .string, "etcd", "etcdv3, etcdv2, metad, env, file, or etcd to use whichever etcd API has the keys"),
        CommandFlag("node", "n", .strings, "", "address of a member; may be repeated. Defaults to 127.0.0.1:2379"),
        CommandFlag("file", nil, .strings, "", "YAML or JSON file, or a directory of such files, for the file backend; may be repeated"),
        CommandFlag("filter", nil, .string, "*", "pattern for the names of the files in a directory of --file, such as *.yaml"),
        CommandFlag("srv-domain", nil, .string, "", "find the nodes in the SRV records _BACKEND._tcp.DOMAIN"),
        CommandFlag("srv-record", nil, .string, "", "find the nodes in the SRV records of this name"),
        CommandFlag("scheme", nil, .string, "http", "http or https, for nodes from SRV records"),
        CommandFlag("client-ca-keys", nil, .string, "", "CA file for verifying the certificates of the nodes"),
        CommandFlag("client-cert", nil, .string, "", "certificate of this client"),
        CommandFlag("client-key", nil, .string, "", "private key of --client-cert"),
        CommandFlag("client-insecure", nil, .bool, "false", "do not verify the certificates of the nodes"),
        CommandFlag("username", nil, .string, "", "log in as this user"),
        CommandFlag("password", nil, .string, "", "password of --username; other users of the machine can read a command line"),
        CommandFlag("password-file", nil, .string, "", "file that holds the password of --username"),
        CommandFlag("dial-timeout", nil, .duration, "5s", "time limit for connecting to a node"),
        CommandFlag("backend-timeout", nil, .duration, "30s", "time limit for a request for keys"),
    ]

    private static let general: [CommandFlag] = [
        CommandFlag("confdir", nil, .string, "/etc/confd", "directory with conf.d and templates"),
        CommandFlag("config-file", nil, .string, "/etc/confd/confd.toml", "optional configuration file"),
        CommandFlag("prefix", nil, .string, "", "path to prepend to the keys of all resources"),
        CommandFlag("prefix-rule", nil, .string, "", "how --prefix combines with a resource's own prefix: replace or join; see the manual"),
        CommandFlag("onetime", nil, .bool, "false", "render all files once and exit"),
        CommandFlag("watch", nil, .bool, "false", "render a file when its keys change"),
        CommandFlag("interval", nil, .int, "600", "seconds from one round to the next, without --watch"),
        CommandFlag("noop", nil, .bool, "false", "print a diff, change no file and run no command"),
        CommandFlag("sync-only", nil, .bool, "false", "write the files, and run no command"),
        CommandFlag("keep-stage-file", nil, .bool, "false", "keep the last rendered output as .NAME.staged next to the file"),
        CommandFlag("require-keys", nil, .bool, "false", "leave a file unchanged while any entry of its `keys` has no data"),
        CommandFlag("secret-keyring", nil, .string, "", "OpenPGP keyring for the template functions cget, cgets, cgetv and cgetvs"),
        CommandFlag("failure-mode", nil, .string, "best-effort", "best-effort, or fail-fast to stop a round at its first failure (not with --watch)"),
        CommandFlag("debounce", nil, .duration, "2ms", "render when the keys have been unchanged for this long"),
        CommandFlag("debounce-max", nil, .duration, "0s", "maximum wait for --debounce; 0 means four times the debounce time, and at least 250ms"),
        CommandFlag("batch-interval", nil, .duration, "0s", "instead of --debounce, gather the changes of all resources for this long"),
        CommandFlag("min-reload-interval", nil, .duration, "250ms", "minimum time between reloads; changes in between share one reload"),
        CommandFlag("retry-base-delay", nil, .duration, "250ms", "delay before retrying a failed render, check or reload; doubles each time"),
        CommandFlag("retry-max-delay", nil, .duration, "10s", "maximum delay before a retry"),
        CommandFlag("check-cmd-timeout", nil, .duration, "30s", "time limit for a check_cmd; 0 means no limit"),
        CommandFlag("reload-cmd-timeout", nil, .duration, "1m", "time limit for a reload_cmd; 0 means no limit"),
        CommandFlag("show-command-output", nil, .bool, "false", "forward command output to standard error; it may contain values"),
        CommandFlag("reload-signal", nil, .string, "", "signal that reloads the application, such as HUP; if unset, the application is restarted"),
        CommandFlag("stop-signal", nil, .string, "TERM", "signal that stops the application"),
        CommandFlag("shutdown-timeout", nil, .duration, "30s", "time to wait for the application to stop before killing it"),
        CommandFlag("metrics-addr", nil, .string, "", "serve /metrics, /health and /ready at this address, such as :9100"),
        CommandFlag("systemd-notify", nil, .bool, "false", "notify systemd when the first round is done"),
        CommandFlag("watchdog-interval", nil, .duration, "0s", "interval between systemd watchdog notifications; 0 follows WatchdogSec"),
        CommandFlag("log-level", nil, .string, "info", "debug, info, warn or error"),
        CommandFlag("log-format", nil, .string, "text", "text or json"),
    ]

    /// Only for the command line.
    private static let checks: [CommandFlag] = [
        CommandFlag("check-config", nil, .bool, "false", "check the resource files and exit"),
        CommandFlag("validate", nil, .bool, "false", "check the resource files and parse their templates, and exit"),
        CommandFlag("preflight", nil, .bool, "false", "check the resource files, parse their templates and read their keys, and exit"),
        CommandFlag("mock-data", nil, .string, "", "JSON file with keys from which --validate renders the templates"),
        CommandFlag("resource", nil, .string, "", "check only this file in conf.d"),
        CommandFlag("diff-context", nil, .uint, "3", "lines of context around each change in the --noop diff"),
        CommandFlag("color", nil, .bool, "false", "color the diff of --noop"),
    ]

    /// Flags of the originals that change nothing here, most of them for other backends.
    private static let ignored: [CommandFlag] = [
        (CommandFlag.Kind.bool, "false", "basic-auth diff template-cache no-template-cache"),
        (.duration, "0s", "stat-cache-ttl read-timeout write-timeout watch-error-backoff preflight-timeout"),
        (.string, "", "retry-max-attempts auth-token auth-type app-id user-id role-id secret-id path table separator"),
    ].flatMap { kind, value, names in
        names.split(separator: " ").map { CommandFlag(String($0), nil, kind, value, "has no effect", isHidden: true) }
    }

    /// Those that variables and confd.toml can set.
    static let settable = backend + general

    /// The flags that have variables in confd 0.16. Its users' scripts may have others, such as CONFD_PREFIX, for their own purposes.
    static let withVariableInOriginal: Set<String> = ["client-ca-keys", "client-cert", "client-key"]

    /// The flags that confd 0.16 has too.
    static let inOriginal = withVariableInOriginal.union([
        "backend", "node", "file", "filter", "srv-domain", "srv-record", "scheme", "confdir", "config-file", "prefix", "onetime", "watch", "interval",
        "noop", "sync-only", "keep-stage-file", "secret-keyring", "log-level", "username", "password",
    ])

    static func hasNoEffect(_ name: String) -> Bool { ignored.contains { $0.name == name } }

    static func variable(_ flag: String) -> String {
        flag == "client-ca-keys" ? "CONFD_CLIENT_CAKEYS" : "CONFD_" + flag.replacing("-", with: "_").uppercased()
    }

    /// The flag for which a key of a TOML file stands.
    static func name(ofKey key: String) -> String {
        let name = key.lowercased().replacing("_", with: "-")
        return ["nodes": "node", "client-cakeys": "client-ca-keys", "keepstagefile": "keep-stage-file"][name] ?? name
    }

    /// The command line with two dashes before each flag, where Go's `flag` package also takes one.
    static func normalized(_ arguments: [String]) throws(UsageError) -> [String] {
        var (words, rest) = ([String](), arguments[...])
        while let word = rest.popFirst() {
            guard word != "--" else { return words + [word] + rest }
            guard word.hasPrefix("-") else {
                // Before its flags are refused as unknown.
                if BackendSettings.foreignNames.contains(word) { throw BackendSettings.refusal(of: "the backend \(GoText.quote(word))") }
                words.append(word)
                continue
            }
            let bare = word.dropFirst(word.hasPrefix("--") ? 2 : 1)
            let name = bare.prefix { $0 != "=" }
            if name == "version" { return ["version"] }
            words.append(name.count > 1 ? "--" + bare : "-" + bare)
            let flag = all.first { $0.name == name || $0.shorthand.map(String.init) == String(name) }
            if let flag, flag.kind != .bool, name == bare, let value = rest.popFirst() { words.append(value) }
        }
        return words
    }
}
