import EtcdBase
import EtcdSystem
import Testing

@Suite struct SocketAccountTests {
    private func socketBytes(own: String, _ files: [String: String]) -> Int? {
        let group = ControlGroup { $0 == "/proc/self/cgroup" ? own : files[String($0.dropFirst("/sys/fs/cgroup/".count))] }
        return group.memory(in: group.memoryDirectories).flatMap { group.socketAccount(limitFile: $0.file) }?.bytes(group)
    }

    @Test func `version 2 charges the socket buffers to the group that has the limit`() {
        let files = ["pod/memory.max": "1000000\n", "pod/memory.stat": "anon 1\nsock_throttled 7\nsock 8192\n", "pod/app/memory.stat": "sock 4096\n"]
        #expect(socketBytes(own: "0::/pod/app\n", files) == 8192)
    }

    @Test func `the process counts its own sockets when the group's total changes much, and after a second`() {
        var (sockets, counts) = (OwnSockets(), 0)
        func bytes(ofGroup: Int, own: Int, atSecond second: Int64) -> Int {
            sockets.bytes(of: ofGroup, toleranceBytes: 100, now: Instant(nanoseconds: 0) + .seconds(second)) {
                counts += 1
                return own
            }
        }
        #expect(bytes(ofGroup: 90, own: 10, atSecond: 0) == 90 && counts == 0)
        #expect(bytes(ofGroup: 5000, own: 10, atSecond: 0) == 10 && counts == 1)
        #expect(bytes(ofGroup: 5050, own: 60, atSecond: 0) == 60 && counts == 1)
        #expect(bytes(ofGroup: 6000, own: 1010, atSecond: 0) == 1010 && counts == 2)
        #expect(bytes(ofGroup: 6000, own: 0, atSecond: 1) == 0 && counts == 3)
    }

    @Test func `version 1 charges them only if they have a limit of their own`() {
        var files = [
            "memory/a/memory.limit_in_bytes": "1000000\n", "memory/a/memory.kmem.tcp.usage_in_bytes": "4096\n",
            "memory/a/memory.kmem.tcp.limit_in_bytes": "9223372036854771712\n",
        ]
        #expect(socketBytes(own: "4:memory:/a\n", files) == nil)
        files["memory/a/memory.kmem.tcp.limit_in_bytes"] = "500000\n"
        #expect(socketBytes(own: "4:memory:/a\n", files) == 4096)
    }
}
