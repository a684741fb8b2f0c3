import EtcdBase
import Glibc
import TestSupport
import Testing

@testable import EtcdSystem

@Suite struct SpaceReturnTests {
    @Test func `the space of a removed file is returned in steps, unless somebody has it open`() throws {
        let directory = try TemporaryDirectory()
        let path = directory.path + "/large"
        do { try FileDescriptor(path, [.write, .create]).allocate(40 << 20) }
        // O_PATH: this shows the size without having the file open.
        let witness = unsafe open(path, 0o10000000 | O_CLOEXEC)
        defer { close(witness) }
        do { try FileDescriptor(path + "-read", [.write, .create]).allocate(40 << 20) }
        let reader = try FileDescriptor(path + "-read")
        for file in [path + "-read", path] { try Files.removeLarge(file) }
        let deadline = Clock.now + .seconds(30)
        func size() -> Int64 { Files.stamp("/proc/self/fd/\(witness)")?.bytes ?? .max }
        while size() > 4 << 20, Clock.now < deadline { usleep(1000) }
        #expect(size() <= 4 << 20)
        #expect(try reader.size() == 40 << 20)
    }

    @Test func `a file that still has a name keeps its contents`() throws {
        let directory = try TemporaryDirectory()
        let path = directory.path + "/large"
        do {
            var file = try FileDescriptor(path, [.write, .create])
            try file.allocate(40 << 20)
            file.returnsSpaceSlowly = true
        }
        #expect(try FileDescriptor(path).size() == 40 << 20)
    }
}
