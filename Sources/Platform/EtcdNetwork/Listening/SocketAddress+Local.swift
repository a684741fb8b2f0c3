import EtcdSystem
import Glibc

extension SocketAddress {
    /// No interface of this machine has the address, so nobody can listen on it.
    package var isOfOtherMachine: Bool {
        var options = Socket.ListenOptions()
        options.listensAtOnce = false
        do throws(SystemError) { _ = try Listener(with(port: 0), options) } catch { return [EADDRNOTAVAIL, EAFNOSUPPORT].contains(error.code) }
        return false
    }
}
