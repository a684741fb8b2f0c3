/// Lets the listeners of a process use each other's free descriptors, while each keeps a minimum for itself.
package struct SharedDescriptors: Sendable {
    /// The connections of all listeners together.
    package let connectionsMax: Int
    /// The connections that this listener gets even if the others have taken the rest.
    package let guaranteedConnections: Int

    package init(connectionsMax: Int, guaranteedConnections: Int) {
        self.connectionsMax = connectionsMax
        self.guaranteedConnections = guaranteedConnections
    }

    /// Whether a listener that has `connections` may accept another one.
    package func hasRoom(beside connections: Int) -> Bool { connections < guaranteedConnections || ClientSockets.count < connectionsMax }
}
