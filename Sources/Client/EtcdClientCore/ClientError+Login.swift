import EtcdWire

extension ClientError {
    /// The cluster rejects the client's credentials, or their permissions. A retry with the same credentials fails again.
    package var isLoginRejected: Bool { known == .authFailed || known == .userEmpty || known == .permissionDenied }
}
