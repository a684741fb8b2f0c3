import EtcdBase
import EtcdWire

/// A WatchResponse: the bytes of `head`, followed by those of `shared`.
package struct WatchOutput: Sendable {
    /// In `WatchOutputs.heads`.
    package var head: ByteRange
    /// In `WatchOutputs.events`. Empty if the response has no events. Several outputs may share these bytes.
    package var shared: ByteRange
    /// The stream's next response in `WatchOutputs.items`. Means nothing in its last one.
    package internal(set) var next: UInt32 = 0

    package var messageBytes: Int { head.count + shared.count }
    /// What the message takes on its way to the client. Has to be reported to `WatchHub.drained` after it was sent.
    package var byteCount: Int { FramedMessages.prefixBytes + messageBytes }
}
