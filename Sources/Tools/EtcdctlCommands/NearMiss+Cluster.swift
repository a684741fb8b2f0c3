import EtcdBase
import EtcdClientCore
import EtcdWire
import TextFormats

extension NearMiss {
    /// Looks among a cluster's keys at a revision; 0 is the newest. It is only advice, so a failure ends the search without an error.
    mutating func search(_ client: BlockingClient, at revision: Int64 = 0) {
        var options = GetOptions()
        (options.revision, options.limit, options.keysOnly) = (revision, 200, true)
        try? search(callsMax: 20) { from throws(ClientError) in try client.get(.range(from, RawKeyRange.all.end), options).message.kvs.map(\.key) }
    }
}
