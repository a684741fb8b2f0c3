// `EtcdWireCore` has the codecs and the messages of the request path. `EtcdWireAdmin` has the other messages, and a release does not optimize it.
@_exported import EtcdWireAdmin
@_exported import EtcdWireCore
