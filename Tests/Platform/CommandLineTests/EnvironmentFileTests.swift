import EtcdBase
import EtcdSystem
import Testing

@testable import CommandLine

@Suite struct EnvironmentFileTests {
    private func read(_ bytes: [UInt8]) throws -> EnvironmentFile {
        let path = "/tmp/etcd-environment-\(UInt64.random(in: 0 ... .max))"
        try Files.replace(path, with: Bytes(bytes))
        defer { try? Files.remove(path) }
        return try EnvironmentFile(path: path)
    }

    @Test(arguments: [
        ("A=one", "one"), ("  A = one two \t\n", "one two"), ("# a\rA=one\r[B]", "one"), ("A=\\\none", "one"), ("A=o\\\n  ne", "o  ne"),
        ("A=one\\ \n", "one "), ("A=a\\\\b\\c", "a\\bc"), ("A='a\\\n\"b'", "a\\\n\"b"), ("A=\"a\\\nb\\$\\n\\\"\"", "ab$\\n\""),
        ("A=\"a\" 'b' c", "abc"), ("A={\"maxsize\": 1}", "{\"maxsize\": 1}"), ("A=it's", "it's"), ("A=a # b", "a # b"), ("A=$B=c", "$B=c"),
        ("A=a\nA=", ""), ("; a\\\nA=b", "b"), ("no assignment\n1=2\nB C=d\n=\nA=b", "b"), ("A=\"a\nB=c", "a\nB=c"), ("A=a\\", "a"),
    ])
    func `a value is what systemd reads`(text: String, value: String) throws {
        #expect(try read(Array(text.utf8)).variables == ["A": value])
    }

    @Test func `a byte order mark, export and quoted URLs are accepted too`() throws {
        let file = try read(Array("\u{FEFF}export A=b\nETCD_LISTEN_PEER_URLS=\"http://a:1\",\"http://b:1\"".utf8))
        #expect(file.variables == ["A": "b", "ETCD_LISTEN_PEER_URLS": "http://a:1,http://b:1"] && file.warnings.isEmpty)
    }

    @Test(arguments: ["ETCD_A", "ETCD A=secret", "ETCD_A='secret", "ETCD_A=secret # b", "ETCD_A='secret' # b", "ETCD_A=a'secret'"])
    func `a doubtful line gets a warning with its number and without its value`(line: String) throws {
        let warnings = try read(Array("[Member]\r\nB='a\nb'\n\(line)".utf8)).warnings
        #expect(warnings.count == 1 && warnings[0].contains("line 4") && !warnings[0].contains("secret"), "\(warnings)")
    }

    @Test func `only comments may have another encoding than UTF-8`() throws {
        #expect(try read(Array("# ".utf8) + [0xE9] + Array("\nA=b".utf8)).variables == ["A": "b"])
        #expect(throws: UsageError.self) { try read(Array("A=".utf8) + [0xE9]) }
        #expect(throws: UsageError.self) { try read([0xFF, 0xFE, 0x41, 0, 0x3D, 0]) }
    }
}
