import EtcdSystem

extension MachineCredentials {
    /// A failure is only logged, because the present certificates may last for weeks. Returns whether there was none.
    @discardableResult
    package func renew(logging logger: Logger) -> Bool {
        do {
            for file in try renew() { logger.info("renewed a certificate", ["file": .string(file)]) }
            return true
        } catch {
            logger.error("the certificates cannot be renewed", ["error": .error(error)])
            return false
        }
    }
}
