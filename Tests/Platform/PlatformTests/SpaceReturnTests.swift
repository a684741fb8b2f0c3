import EtcdBase
import Glibc
import TestSupport
import Testing

@testable import EtcdPlatform

@Suite struct SpaceReturnTests {
    @Test func `the space of a removed file is returned before its last descriptor is closed`() throws {
        let directory = try TemporaryDirectory()
        let path = directory.path + "/large"
        do { try FileDescriptor(path, [.write, .create]).allocate(40 << 20) }
        let witness = try FileDescriptor(path)
        try Files.removeLarge(path)
        let deadline = Clock.now + .seconds(30)
        while try witness.size() > 4 << 20, Clock.now < deadline { usleep(1000) }
        #expect(try witness.size() <= 4 << 20)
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
