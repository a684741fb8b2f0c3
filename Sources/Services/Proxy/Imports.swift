// `ProxySetup` is the part of this module that a release does not optimize.
@_exported import ProxySetup
