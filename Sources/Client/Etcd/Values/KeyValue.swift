import EtcdWire

/// A key with its value, as it was at some revision.
public struct KeyValue: Hashable, Sendable {
    /// Without the client's namespace.
    public let key: ByteString
    /// Empty if only keys were requested.
    public let value: ByteString
    /// The revision in which the key was created.
    public let createRevision: Revision
    /// The revision of its last change.
    public let modRevision: Revision
    /// How often it has been written since it was created, beginning with 1.
    public let version: Int64
    /// The lease with which it ends.
    public let lease: LeaseID?

    /// For tests. Without `modRevision`, the key has not changed since it was created.
    public init(
        key: some ByteStringConvertible, value: some ByteStringConvertible, createRevision: Revision = 1, modRevision: Revision? = nil,
        version: Int64 = 1, lease: LeaseID? = nil
    ) {
        (self.key, self.value, self.version, self.lease) = (key.byteString, value.byteString, version, lease)
        (self.createRevision, self.modRevision) = (createRevision, modRevision ?? createRevision)
    }

    /// The same with any collection of bytes as the value.
    @_disfavoredOverload
    public init(
        key: some ByteStringConvertible, value: some Collection<UInt8>, createRevision: Revision = 1, modRevision: Revision? = nil,
        version: Int64 = 1, lease: LeaseID? = nil
    ) {
        self.init(key: key, value: ByteString(value), createRevision: createRevision, modRevision: modRevision, version: version, lease: lease)
    }

    init(_ message: Mvccpb.KeyValue, in namespace: KeyNamespace) {
        key = namespace.visible(message.key)
        value = ByteString(bytes: message.value)
        createRevision = Revision(rawValue: message.createRevision)
        modRevision = Revision(rawValue: message.modRevision)
        version = message.version
        lease = message.lease == 0 ? nil : LeaseID(rawValue: message.lease)
    }
}

extension Revision {
    init(_ header: Etcdserverpb.ResponseHeader?) { self.init(rawValue: header?.revision ?? 0) }
}
