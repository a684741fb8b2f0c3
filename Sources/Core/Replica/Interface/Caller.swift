import EtcdBase

/// The client that sends a request, as far as its connection knows it. A field is empty as long as the connection does not know it.
///
/// The value is plain data: each text is a range in the block of the request's `RequestBatch`.
package struct Caller: Sendable, Equatable {
    /// The client's address and port.
    package var address: ByteRange
    /// The common name in the client's TLS certificate.
    package var certificateName: ByteRange
    /// The token that the client sent with the request, from an earlier login.
    package var token: ByteRange
    /// The user's name, if it was proved already by a signed token.
    package var user: ByteRange
    /// The revision of the users and roles at which that proof was accepted.
    package var authRevision: UInt64
    /// `AuthStore.passwordMark` as a signed token names it. 0: not known.
    package var passwordMark: UInt64 = 0
    /// The connection, as its loop numbers them. 0: not known.
    package var connection: UInt32

    package init(
        address: ByteRange = ByteRange(), certificateName: ByteRange = ByteRange(), token: ByteRange = ByteRange(),
        user: ByteRange = ByteRange(), authRevision: UInt64 = 0, connection: UInt32 = 0
    ) {
        self.address = address
        self.certificateName = certificateName
        self.token = token
        self.user = user
        self.authRevision = authRevision
        self.connection = connection
    }
}
