import CEtcdSystem
import EtcdBase
import EtcdSystem
import TestSupport
import Testing

@Suite struct RollingFileTests {
    private let directory: TemporaryDirectory
    private var path: String { directory.path + "/member.log" }

    init() throws { directory = try TemporaryDirectory() }

    private func rules(_ bytesMax: Int) -> RollingFileRules {
        var rules = RollingFileRules()
        rules.bytesMax = bytesMax
        return rules
    }

    private func append(_ line: String, to file: RollingFile) throws {
        let bytes = Bytes(line)
        try file.append(bytes.span)
    }

    private func names() throws -> [String] { try Files.list(directory.path).filter { $0 != "member.log" } }

    /// Earlier files are removed and compressed on another thread.
    private func expect(_ what: String, _ condition: () throws -> Bool) throws {
        let deadline = Clock.now + .seconds(20)
        while try !condition() {
            guard Clock.now < deadline else {
                Issue.record("not in time: \(what); there are \(try names())")
                return
            }
            Waker().park(until: Clock.now + .milliseconds(5))
        }
    }

    @Test func `a full file gets a name with the time, and the next one begins`() throws {
        let file = try RollingFile(path, rules(10), permissions: 0o600)
        for number in 0..<5 { try append("line \(number)\n", to: file) }
        #expect(try Files.read(path).string == "line 4\n")
        #expect(try Files.permissions(path) == 0o600)
        let earlier = try names()
        #expect(earlier.count == 4)
        #expect(try earlier.map { try Files.read("\(directory.path)/\($0)").string } == (0..<4).map { "line \($0)\n" })
        for name in earlier { #expect(name.map { $0.isNumber ? "0" : $0 } == Array("member-0000-00-00T00-00-00.000.log"), "\(name)") }
    }

    @Test func `a file goes on where it ended, and one line may be longer than a file`() throws {
        try append("first\n", to: try RollingFile(path, rules(10), permissions: 0o600))
        let again = try RollingFile(path, rules(10), permissions: 0o600)
        try append("2\n", to: again)
        #expect(try Files.read(path).string == "first\n2\n")
        try append("a line of more than ten bytes\n", to: again)
        #expect(try Files.read(path).string == "a line of more than ten bytes\n")
        #expect(try names().count == 1)
    }

    @Test func `too many and too old files are removed, and foreign ones stay`() throws {
        for name in ["member-2001-01-01T00-00-00.000.log", "member-2001-01-01T00-00-00.000.txt", "member-notes.log", "other.log"] {
            try Files.replace("\(directory.path)/\(name)", with: Bytes("x"))
        }
        var some = rules(10)
        some.ageMax = .seconds(86_400)
        some.earlierFilesMax = 2
        let file = try RollingFile(path, some, permissions: 0o600)
        for number in 0..<8 { try append("line \(number)\n", to: file) }
        try expect("two earlier files are left") { try names().filter { $0.hasPrefix("member-2") && $0.hasSuffix(".log") }.count == 2 }
        let kept = try names()
        #expect(kept.contains("member-notes.log") && kept.contains("other.log") && kept.contains("member-2001-01-01T00-00-00.000.txt"))
        let newest = try #require(kept.last { $0.hasPrefix("member-2") && $0.hasSuffix(".log") })
        #expect(try Files.read("\(directory.path)/\(newest)").string == "line 6\n")
    }

    @Test func `earlier files are compressed`() throws {
        var some = rules(10)
        some.compresses = true
        let file = try RollingFile(path, some, permissions: 0o600)
        for number in 0..<3 { try append("line \(number)\n", to: file) }
        try expect("both are compressed") { try names().count == 2 && names().allSatisfy { $0.hasSuffix(".log.gz") } }
        for name in try names() {
            let contents = try Files.read("\(directory.path)/\(name)")
            #expect(contents.count > 20 && contents.span.byte(at: 0) == 0x1F && contents.span.byte(at: 1) == 0x8B)
            #expect(try Files.permissions("\(directory.path)/\(name)") == 0o600)
        }
    }

    @Test func `a file that another program has moved away is made anew when it is opened again`() throws {
        let file = try RollingFile(path, nil, permissions: 0o640)
        try append("a\n", to: file)
        try Files.rename(path, to: path + ".1")
        try append("b\n", to: file)
        try file.reopen()
        try append("c\n", to: file)
        #expect(try Files.read(path + ".1").string == "a\nb\n")
        #expect(try Files.read(path).string == "c\n")
    }

    @Test func `a pipe whose reader is away does not hold up who opens the log again`() throws {
        #expect(unsafe mkfifo(path, 0o600) == 0)
        let reader = try FileDescriptor(path, .init(rawValue: O_NONBLOCK))
        let file = try RollingFile(path, nil, permissions: 0o600)
        _ = consume reader
        let done = directory.path + "/done"
        let thread = try Thread.start(name: "reopen") {
            try? file.reopen()
            try? Files.replace(done, with: Bytes("x"))
        }
        try expect("the log was opened again") { try Files.kind(done) != nil }
        // Lets a thread go on that waits nevertheless.
        let late = try FileDescriptor(path, .init(rawValue: O_NONBLOCK))
        thread.join()
        _ = consume late
    }

    @Test func `what is no file, such as a pipe, takes lines too`() throws {
        var ends: [Int32] = [0, 0]
        #expect(unsafe pipe(&ends) == 0)
        defer { for end in ends { close(end) } }
        try append("line\n", to: RollingFile("/proc/self/fd/\(ends[1])", nil, permissions: 0o600))
        var bytes = [UInt8](repeating: 0, count: 16)
        #expect(unsafe read(ends[0], &bytes, 16) == 5)
    }
}
