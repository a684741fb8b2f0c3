import EtcdBase
import EtcdSystem
import Storage
import TestSupport
import Testing

@testable import DataFiles

@Suite struct WALDataDirectoryTests {
    private func refusal(_ path: String) -> DataDirectoryError? {
        do throws(DataDirectoryError) { _ = try DataDirectory.open(path) } catch { return error }
        return nil
    }

    @Test func `a missing directory is created with its parents, accessible only to its owner`() throws {
        let directory = try TemporaryDirectory()
        let opened = try DataDirectory.open(directory.path + "/a/b/")
        #expect(opened.path == directory.path + "/a/b")
        #expect(opened.log == directory.path + "/a/b/member/wal")
        #expect(try Files.list(directory.path + "/a/b/member") == ["incarnation", "layout", "snap"])
        #expect(try Files.permissions(opened.snap) == 0o700)
    }

    /// Other members recognise a member that lost its data by this number, so it must belong to the directory, not to the
    /// process.
    @Test func `a directory keeps its incarnation, and every directory has a different one`() throws {
        let directory = try TemporaryDirectory()
        let first = try DataDirectory.open(directory.path + "/a").incarnation
        #expect(try DataDirectory.open(directory.path + "/a").incarnation == first)
        #expect(try DataDirectory.open(directory.path + "/b").incarnation != first)
        try Files.remove(directory.path + "/a/member/incarnation")
        #expect(try DataDirectory.open(directory.path + "/a").incarnation != first)
        try Files.replace(directory.path + "/a/member/incarnation", with: Bytes("12345"))
        #expect(refusal(directory.path + "/a") == .damagedIncarnation(directory.path + "/a/member/incarnation", found: "12345"))
    }

    @Test func `a directory in use is refused, and can be used afterwards`() throws {
        let directory = try TemporaryDirectory()
        do {
            let held = try DataDirectory.open(directory.path)
            #expect(refusal(directory.path) == .locked(held.member + "/layout"))
        }
        #expect(refusal(directory.path) == nil)
    }

    @Test func `a child process that has not yet executed its program does not keep the lock`() throws {
        let directory = try TemporaryDirectory()
        let copies: DescriptorCopies
        do {
            let held = try DataDirectory.open(directory.path)
            copies = try DescriptorCopies(of: held.member + "/layout")
        }
        #expect(!copies.copies.isEmpty)
        #expect(refusal(directory.path) == nil)
    }

    @Test func `files, the folder of a member, other layouts and missing logs are refused with their names`() throws {
        let directory = try TemporaryDirectory()
        let file = directory.path + "/file"
        _ = try FileDescriptor(file, [.write, .create])
        #expect(refusal(file) == .notADirectory(file))
        for name in ["snap", "wal"] { try Files.makeDirectories("\(directory.path)/inner/\(name)") }
        #expect(refusal(directory.path + "/inner") == .memberFolder(directory.path + "/inner"))
        guard case .file(let error) = refusal(file + "/below") else {
            Issue.record("a directory below a file was accepted")
            return
        }
        #expect("\(error)".contains("Not a directory"))

        let mount = directory.path + "/mount"
        try Files.makeDirectories(mount + "/lost+found")
        do { _ = try DataDirectory.open(mount) }
        do {
            let layout = try FileDescriptor(mount + "/member/layout", .write)
            try layout.write(Bytes("2\n").span, at: 0)
        }
        #expect(refusal(mount) == .unknownLayout(mount + "/member/layout", found: "2"))

        let lost = directory.path + "/lost"
        let snap = try DataDirectory.open(lost).snap
        try SnapFiles(snap).save(snapshot(at: 5))
        #expect(refusal(lost) == .logMissing(lost + "/member/wal", snapshot: "\(snap)/0000000000000001-0000000000000005.snap"))
    }

    @Test func `a log of the same program is no other data`() throws {
        let directory = try TemporaryDirectory()
        for name in ["etcd.log", "etcd-2026-11-21T09-12-00.123.log.gz"] { try Files.replace("\(directory.path)/\(name)", with: Bytes("x")) }
        #expect(try DataDirectory.open(directory.path, besides: ["other.log", ""]).otherFile != nil)
        try Files.removeTree(directory.path + "/member")
        #expect(try DataDirectory.open(directory.path, besides: ["/var/log/etcd.log"]).otherFile == nil)
    }
}
