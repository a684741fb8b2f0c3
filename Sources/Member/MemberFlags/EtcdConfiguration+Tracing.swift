import CommandLine
import EtcdBase

extension EtcdConfiguration {
    /// Where the times of clients' calls go, and of how many.
    package struct Tracing: Sendable, Equatable {
        package var host = "localhost"
        package var port: UInt16 = 4317
        package var serviceName = "etcd"
        /// Empty: the member has no name of its own there.
        package var instanceID = ""
        /// Of the calls that belong to no trace yet.
        package var samplesPerMillion = 0

        package init() {}

        /// Nil unless tracing is on. As in etcd, the other flags are looked at only then.
        init?(_ flags: FlagSettings) throws(UsageError) {
            guard flags.bool("enable-distributed-tracing") else { return nil }
            let rate = flags.int("distributed-tracing-sampling-rate")
            guard (0...1_000_000).contains(rate) else {
                throw UsageError("\(flags.describe("distributed-tracing-sampling-rate")): must be from 0 to 1000000 calls in a million")
            }
            samplesPerMillion = Int(rate)
            let address = flags.text("distributed-tracing-address").isEmpty ? "\(host):\(port)" : flags.text("distributed-tracing-address")
            do throws(TransportURLError) {
                let url = try TransportURL("http://" + address)
                (host, port) = (url.host, url.port)
            } catch {
                throw UsageError("\(flags.describe("distributed-tracing-address")): expected host:port, such as localhost:4317")
            }
            serviceName = flags.text("distributed-tracing-service-name")
            instanceID = flags.text("distributed-tracing-instance-id")
        }
    }
}
