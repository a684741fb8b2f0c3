import CEtcdSystem
import EtcdBase
import Synchronization

/// The metrics that Prometheus' client libraries provide for every process, from /proc, and etcd's own two about open files.
package enum ProcessMetrics {
    package static func register(in registry: MetricsRegistry) {
        let started = Double(Clock.wallNanoseconds) / 1e9
        registry.sampled("process_cpu_seconds_total", help: "CPU time used by this process.", isCounter: true, cpuSeconds)
        registry.sampled("etcd_swift_log_lines_dropped_total", help: "Log lines dropped because an output did not accept them.", isCounter: true) {
            Double(LogQueue.droppedLines.load(ordering: .relaxed))
        }
        registry.sampled("process_open_fds", help: "Open files and connections.", openDescriptors)
        registry.sampled("process_max_fds", help: "Maximum number of open files and connections.") { limit(RLIMIT_NOFILE.rawValue) }
        registry.sampled("os_fd_used", help: "The same as process_open_fds, under etcd's name.", openDescriptors)
        registry.sampled("os_fd_limit", help: "The same as process_max_fds, under etcd's name.") { limit(RLIMIT_NOFILE.rawValue) }
        registry.sampled("process_resident_memory_bytes", help: "Resident memory of this process.") { memoryPages()[1] * pageBytes }
        registry.sampled("process_virtual_memory_bytes", help: "Address space in use. Most of it is reserved for database growth.") {
            memoryPages()[0] * pageBytes
        }
        registry.sampled("process_virtual_memory_max_bytes", help: "Address space that this process may use.") { limit(RLIMIT_AS.rawValue) }
        registry.sampled("process_start_time_seconds", help: "When this process started, in seconds since 1970.") { started }
        registry.sampled(
            "process_network_receive_bytes_total", help: "Bytes that this machine, or the container, has received over IP.", isCounter: true
        ) { networkBytes("InOctets") }
        registry.sampled(
            "process_network_transmit_bytes_total", help: "Bytes that this machine, or the container, has sent over IP.", isCounter: true
        ) { networkBytes("OutOctets") }
    }

    @Sendable static func cpuSeconds() -> Double {
        var time = timespec()
        unsafe _ = clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
        return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }

    private static func limit(_ resource: UInt32) -> Double {
        var limit = rlimit()
        unsafe _ = getrlimit(__rlimit_resource_t(resource), &limit)
        return Double(limit.rlim_cur)
    }

    /// Two metrics of each exposition show it, and older kernels make one list all descriptors.
    private static let lastCount = Mutex<(at: Instant, count: Double)?>(nil)

    @Sendable private static func openDescriptors() -> Double {
        lastCount.withLock { last in
            let now = Clock.now
            if let last, now - last.at < .milliseconds(100) { return last.count }
            var status = stat()
            // Since Linux 6.2 the size is the number.
            let isKnown = unsafe stat("/proc/self/fd", &status) == 0 && status.st_size > 0
            let count = isKnown ? Double(status.st_size) : Double(max(0, csystem_open_descriptors()))
            last = (now, count)
            return count
        }
    }

    private static var pageBytes: Double { Double(sysconf(Int32(_SC_PAGESIZE))) }

    /// The first fields of /proc/self/statm: 0 all, 1 resident, 2 resident pages of files.
    static func memoryPages() -> [Double] {
        let fields = text("/proc/self/statm", bytesMax: 128).split(separator: " ")
        return (0..<3).map { fields.count > $0 ? Double(fields[$0]) ?? 0 : 0 }
    }

    /// A number of the two lines `IpExt:` in /proc/self/net/netstat: the first has the names, the second the values.
    private static func networkBytes(_ name: Substring) -> Double {
        let lines = text("/proc/self/net/netstat", bytesMax: 16 << 10).split(separator: "\n").filter { $0.hasPrefix("IpExt:") }
        guard lines.count == 2, let place = lines[0].split(separator: " ").firstIndex(of: name) else { return 0 }
        let values = lines[1].split(separator: " ")
        return values.indices.contains(place) ? Double(values[place]) ?? 0 : 0
    }

    private static func text(_ path: String, bytesMax: Int) -> String {
        let descriptor = unsafe csystem_open_for_reading(path)
        guard descriptor >= 0 else { return "" }
        defer { close(descriptor) }
        var bytes = [UInt8](repeating: 0, count: bytesMax)
        let count = unsafe read(descriptor, &bytes, bytes.count)
        return String(decoding: bytes.prefix(max(0, count)), as: UTF8.self)
    }
}
