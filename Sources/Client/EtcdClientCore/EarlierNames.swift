// Earlier names of this module's types, which existing code still uses. The library `Etcd` has different types with these names.

/// The earlier name of `BlockingClient`.
public typealias EtcdClient = BlockingClient
/// The earlier name of `BlockingWatch`.
public typealias Watch = BlockingWatch
/// The earlier name of `RawWatchEvent`.
public typealias WatchEvent = RawWatchEvent
/// The earlier name of `RawKeyRange`.
public typealias KeyRange = RawKeyRange
