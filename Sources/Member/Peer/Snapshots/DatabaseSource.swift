import EtcdBase

/// A database that is sent to a member, perhaps while it is still being written.
package protocol DatabaseSource: AnyObject {
    /// Appends `count` bytes from `offset` on. False: they are not there yet.
    func read(_ count: Int, at offset: Int, into buffer: inout ByteBuffer) throws(SnapshotReadError) -> Bool
}

package struct SnapshotReadError: Error, Hashable, CustomStringConvertible {
    package let description: String
    package init(_ description: String) { self.description = description }
}
