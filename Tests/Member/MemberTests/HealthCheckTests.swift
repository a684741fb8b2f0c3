import EtcdBase
import EtcdSystem
import TestSupport
import Testing

@testable import Member

@Suite struct HealthCheckTests {
    @Test func `a member is starting until it has a replica`() throws {
        let tasks = try TemporaryDirectory()
        #expect(!HealthCheck.isStarting(tasks: tasks.path), "a process that has ended is not starting")
        for (number, name) in [(1, "etcd"), (2, "replica")] {
            try Files.makeDirectory("\(tasks.path)/\(number)")
            try Files.replace("\(tasks.path)/\(number)/comm", with: Bytes("\(name)\n"))
            #expect(HealthCheck.isStarting(tasks: tasks.path) == (number == 1))
        }
    }

    private func target(_ flags: String...) throws -> HealthCheck.Target {
        let common = ["/usr/local/bin/etcd", "--advertise-client-urls=https://m1:2379", "--cert-file=c.pem", "--key-file=k.pem"]
        return try HealthCheck.target(ofProcess: (common + flags)[...], environment: [])
    }

    @Test func `the member of a container is asked where no certificate can be wrong, else with its own`() throws {
        let secured = try target("--listen-client-urls=https://0.0.0.0:2379")
        #expect(secured.url.text == "https://127.0.0.1:2379" && secured.identity?.certificateFile == "c.pem")
        let measured = try target("--listen-client-urls=https://0.0.0.0:2379", "--listen-metrics-urls=http://[::]:2381")
        #expect(measured.url.text == "http://127.0.0.1:2381")
        // The addresses of clients then take gRPC alone.
        let separate = try target("--listen-client-urls=http://0.0.0.0:2379", "--listen-client-http-urls=https://10.0.0.1:2382")
        #expect(separate.url.text == "https://10.0.0.1:2382")
        let own = try target(
            "--listen-client-urls=https://0.0.0.0:2379", "--client-cert-file=d.pem", "--client-key-file=l.pem")
        #expect(own.identity?.certificateFile == "d.pem")
    }
}
