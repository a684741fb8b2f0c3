import EtcdWire

/// A client's call of sitepb.Sites.
package struct SiteCall {
    package enum Kind: Sendable { case state, move, takeOver, lost, rejoin, keep }

    package let kind: Kind
    package let message: Sitepb.SiteRequest
    /// The client loop that waits for the answer, and that loop's number for the call.
    package let loop: UInt8
    package let ticket: UInt64

    package init(_ kind: Kind, _ message: Sitepb.SiteRequest, loop: UInt8, ticket: UInt64) {
        self.kind = kind
        self.message = message
        self.loop = loop
        self.ticket = ticket
    }
}
