import EtcdClientCore
import EtcdHTTP

extension ClientError {
    /// Only a proxy sets this field of the usage calls, and only a member applies it.
    package static func refuse(namespace: [UInt8]) throws(ClientError) {
        guard namespace.isEmpty else {
            throw ClientError(code: GRPCCode.invalidArgument, message: "a namespace cannot be used here; put it in the prefix")
        }
    }
}
