import Glibc
import TextFormats

/// Runs a program with this process's standard streams, and waits for it.
package enum Subprocess {
    typealias StringList = UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>

    /// `environment` ("NAME=value") is added to this process's own. Returns nil when the program succeeds, otherwise the problem.
    package static func run(_ words: [String], environment: [String]) -> String? {
        var process: pid_t = 0
        if let problem = unsafe spawn(&process, words, environment, nil, nil) { return problem }
        return problem(wait(for: process))
    }

    /// Starts a program that runs beside this one: with nothing to read, and with signals as programs expect them, whatever this process
    /// does with its own. `outputs` take the place of its standard output and standard error. Returns why it does not start, or nil.
    /// With `readsInput` it has this process's standard input; with `leadsGroup`, a process group of its own.
    package static func start(
        _ process: inout pid_t, _ words: [String], _ environment: [String], outputs: [Int32] = [], readsInput: Bool = false, leadsGroup: Bool = false
    ) -> String? {
        var actions = unsafe posix_spawn_file_actions_t()
        unsafe posix_spawn_file_actions_init(&actions)
        if !readsInput { unsafe posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0) }
        for (index, output) in outputs.enumerated() { unsafe posix_spawn_file_actions_adddup2(&actions, output, Int32(index + 1)) }
        var attributes = posix_spawnattr_t()
        unsafe posix_spawnattr_init(&attributes)
        defer {
            unsafe posix_spawn_file_actions_destroy(&actions)
            unsafe posix_spawnattr_destroy(&attributes)
        }
        var none = sigset_t()
        unsafe sigemptyset(&none)
        unsafe posix_spawnattr_setsigmask(&attributes, &none)
        var ignored = sigset_t()
        unsafe sigemptyset(&ignored)
        unsafe sigaddset(&ignored, SIGPIPE)
        unsafe sigaddset(&ignored, SIGCHLD)
        unsafe posix_spawnattr_setsigdefault(&attributes, &ignored)
        unsafe posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | (leadsGroup ? POSIX_SPAWN_SETPGROUP : 0)))
        return unsafe spawn(&process, words, environment, &actions, &attributes)
    }

    private static func spawn(
        _ process: inout pid_t, _ words: [String], _ environment: [String], _ actions: UnsafePointer<posix_spawn_file_actions_t>?,
        _ attributes: UnsafePointer<posix_spawnattr_t>?
    ) -> String? {
        let code = unsafe withLists(words, environment) { arguments, variables in
            unsafe posix_spawnp(&process, arguments[0]!, actions, attributes, arguments, variables)
        }
        return code == 0 ? nil : problem(starting: words[0], code: code)
    }

    /// Why `program` has not started, in Go's words.
    static func problem(starting program: String, code: Int32) -> String {
        if code == ENOENT { return "exec: \(GoText.quote(program)): executable file not found in $PATH" }
        let reason = unsafe String(cString: strerror(code))
        return "fork/exec \(program): \(reason.lowercased())"
    }

    /// Lends the arguments and the variables of a new program to `body`, as `execve` takes them.
    static func withLists(_ words: [String], _ environment: [String], _ body: (StringList, StringList) -> Int32) -> Int32 {
        let all = ProcessEnvironment.all.map { "\($0.name)=\($0.value)" } + environment
        return unsafe withStrings(words) { arguments in unsafe withStrings(all) { variables in unsafe body(arguments, variables) } }
    }

    package static func wait(for process: pid_t) -> Int32 {
        var status: Int32 = 0
        while unsafe waitpid(process, &status, 0) < 0, errno == EINTR {}
        return status
    }

    /// What Go says of a status from `waitpid`; nil for success.
    package static func problem(_ status: Int32) -> String? {
        if status == 0 { return nil }
        let signal = status & 0x7F
        return signal == 0 ? "exit status \(status >> 8 & 0xFF)" : unsafe "signal: \(String(cString: strsignal(signal)).lowercased())"
    }

    /// The exit status by which etcd's tool passes it on: 255 for a program that a signal has ended.
    package static func exitStatus(_ status: Int32) -> Int32 { status & 0x7F == 0 ? status >> 8 & 0xFF : 255 }

    private static func withStrings<R>(_ texts: [String], _ body: (StringList) -> R) -> R {
        var pointers: [UnsafeMutablePointer<CChar>?] =
            unsafe texts.map { unsafe strdup(ByteText.bytes($0).map { CChar(truncatingIfNeeded: $0) } + [0]) } + [nil]
        defer { for index in 0..<(texts.count) { unsafe free(pointers[index]) } }
        return unsafe pointers.withUnsafeMutableBufferPointer { unsafe body($0.baseAddress!) }
    }
}
