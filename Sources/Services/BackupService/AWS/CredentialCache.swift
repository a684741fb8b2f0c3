import EtcdSystem

/// Keeps credentials, and renews temporary ones before they expire. Each renewal reads the files again. For one thread.
final class CredentialCache {
    private(set) var credentials: AWSCredentials
    private var renewalSeconds = Int64.max
    private let settings: StorageSettings.Bucket
    private let logger: Logger
    private var now: Int64 { Clock.wallNanoseconds / 1_000_000_000 }

    init(_ settings: StorageSettings.Bucket, _ configuration: AWSConfiguration, logger: Logger) throws(BackupFailure) {
        self.settings = settings
        self.logger = logger
        credentials = try CredentialChain(configuration: configuration, settings: settings, logger: logger).find()
        scheduleRenewal()
    }

    /// If a renewal fails, the present credentials serve until they expire.
    func current() throws(BackupFailure) -> AWSCredentials {
        guard now >= renewalSeconds else { return credentials }
        do throws(BackupFailure) { try renew() } catch {
            guard let expiry = credentials.expiry, now < expiry else { throw error }
            logger.warn("the credentials for the storage cannot be renewed yet", ["error": .string(error.description)])
            scheduleRenewal()
        }
        return credentials
    }

    /// Returns whether they have changed.
    @discardableResult
    func renew() throws(BackupFailure) -> Bool {
        let earlier = credentials.keys
        credentials = try CredentialChain(configuration: try AWSConfiguration(settings.environment), settings: settings, logger: logger).find()
        scheduleRenewal()
        return credentials.keys != earlier
    }

    /// 15 minutes before they expire, or after half of the time that is left.
    private func scheduleRenewal() { renewalSeconds = credentials.expiry.map { $0 - min(900, max(0, $0 - now) / 2) } ?? .max }
}
