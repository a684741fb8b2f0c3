import Auth
import EtcdSystem
import MemberFlags
import Replica
import Service

extension ReplicaConfiguration {
    /// With the hash of the root password, which takes long and is therefore computed once.
    package init(starting flags: EtcdConfiguration, logger: Logger) throws(StartError) {
        self.init(flags)
        guard let password = flags.rootPassword ?? flags.credentials.flatMap({ RootPassword($0) }) else { return }
        rootPasswordHash = try password.hash(cost: flags.bcryptCost, lengthMin: flags.minPasswordLength, logger: logger)
        logger.info("a root password is set: every client needs a login", ["from": .string(password.origin)])
    }
}

extension RootPassword {
    /// What the log gets in the password's place.
    fileprivate func hash(cost: Int, lengthMin: Int, logger: Logger) throws(StartError) -> [UInt8] {
        guard bytes.count >= lengthMin else {
            throw StartError("the password in \(origin) is too short: --min-password-length demands at least \(lengthMin) bytes")
        }
        // Logins compare no more either, so that a longer password which an older release has accepted keeps working.
        if bytes.count > PasswordHash.passwordBytesMax {
            logger.warn("only the first \(PasswordHash.passwordBytesMax) bytes of the password in \(origin) are used")
        }
        do throws(PasswordError) { return try PasswordHash.make(Array(bytes.prefix(PasswordHash.passwordBytesMax)), cost: cost) } catch {
            throw StartError("the password in \(origin) cannot be used: \(error)")
        }
    }
}
