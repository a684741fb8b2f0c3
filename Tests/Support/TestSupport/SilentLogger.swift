import EtcdSystem

extension Logger {
    /// A logger without outputs.
    package static var silent: Logger { Logger(level: .fatal, outputs: []) }
}
