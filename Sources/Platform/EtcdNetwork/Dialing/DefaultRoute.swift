import CEtcdSystem
import EtcdSystem
import Glibc

/// The machine's default route for IPv4. It is found without netlink, which a service's sandbox often forbids.
package enum DefaultRoute {
    /// The address of the route's interface; nil if there is no such route.
    package static var localAddress: String? {
        guard let table = try? Files.readStream("/proc/net/route") else { return nil }
        // The columns are interface, destination, gateway, flags, two counters, metric and mask; the lowest metric comes first.
        let rows = table.split(separator: UInt8(ascii: "\n")).map { $0.split(separator: UInt8(ascii: "\t")) }
        return rows.lazy.filter { $0.count > 7 && $0[7].elementsEqual("00000000".utf8) }.compactMap { address(ofInterface: $0[0]) }.first
    }

    private static func address(ofInterface name: ArraySlice<UInt8>) -> String? {
        let descriptor = socket(AF_INET, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        var request = unsafe ifreq()
        unsafe withUnsafeMutableBytes(of: &request) { unsafe $0.copyBytes(from: name.prefix(Int(IFNAMSIZ) - 1)) }
        guard unsafe ioctl(descriptor, UInt(SIOCGIFADDR), &request) == 0 else { return nil }
        // A sockaddr_in follows the name: family, port, address.
        let octets = unsafe withUnsafeBytes(of: &request) { unsafe Array($0.dropFirst(Int(IFNAMSIZ) + 4).prefix(4)) }
        return octets.map { String($0) }.joined(separator: ".")
    }
}
