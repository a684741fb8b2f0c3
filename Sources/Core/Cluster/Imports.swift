// `ClusterCore` is the optimized part of this module.
@_exported import ClusterCore
