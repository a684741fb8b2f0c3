import EtcdBase

/// Why a service cannot start. The text is for the operator and says what to do.
package struct StartError: Error, CustomStringConvertible {
    package var description: String
    /// Those of a cluster that a member has come too late for; none after any other error.
    package var peerURLs: [TransportURL] = []
    package init(_ description: String) { self.description = description }
    package init(_ error: any Error) { self = error as? StartError ?? StartError("\(error)") }
}
