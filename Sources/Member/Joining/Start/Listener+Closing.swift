import CEtcdSystem
import EtcdNetwork
import EtcdSystem

extension Listener {
    /// A closed TCP port refuses connections, and no other process can bind it. A Unix socket cannot be closed and opened again.
    func setOpen(_ isOpen: Bool) throws(SystemError) {
        guard address.isTCP else { return isOpen ? try listen() : () }
        Socket.setOption(descriptor, SOL_SOCKET, SO_REUSEADDR, isOpen ? 1 : 0)
        guard !isOpen else { return try listen() }
        var (isListening, length) = (Int32(0), socklen_t(MemoryLayout<Int32>.size))
        if unsafe getsockopt(descriptor, SOL_SOCKET, SO_ACCEPTCONN, &isListening, &length) == 0, isListening != 0 {
            shutdown(descriptor, Int32(SHUT_RD))
        }
    }
}
