import EtcdClientCore

extension Channel {
    /// Why the last attempt to connect has failed, without gRPC's wrapping. Nil while there is a connection.
    package var connectionError: String? {
        guard !hasMember, let prefix = unavailableText.firstRange(of: "last connection error: ") else { return nil }
        let wrapping = ["connection error: desc = \"", "transport: ", "Error while dialing "]
        return String(wrapping.reduce(unavailableText[prefix.upperBound...]) { $0.trimmingPrefix($1) }.prefix { $0 != "\"" })
    }

    /// Whether a survey should stop waiting for a connection. An attempt continues after the dial timeout, and is awaited if the link `mayBeSlow`.
    package func hasFailedToConnect(mayBeSlow: Bool) -> Bool {
        guard let connectionError else { return false }
        return !(mayBeSlow && connectionError.hasSuffix("i/o timeout"))
    }
}
