import EtcdBase

/// The client at the other end of a connection, as the services see it. Loop's thread.
package final class ConnectedClient {
    /// A number that no other connection of this server gets.
    package let number: UInt64
    /// Address and port as text.
    package let address: Bytes
    /// The user that the client has proved to be by its certificate; empty when it has not, or when certificates name no users.
    package let userName: String

    /// A number that the services keep with the connection; 0 at first.
    package var note: UInt64 {
        get { unsafe uncheckedNote }
        set { unsafe uncheckedNote = newValue }
    }
    // Checking the accesses to a plain number costs more than they do.
    @exclusivity(unchecked) private var uncheckedNote: UInt64 = 0

    init(number: UInt64, address: Bytes, userName: String) {
        self.number = number
        self.address = address
        self.userName = userName
    }
}
