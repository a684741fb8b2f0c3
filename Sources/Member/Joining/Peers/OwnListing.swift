import CommandLine
import EtcdSystem
import MemberFlags
import Synchronization

/// Keeps this process's entry in the process list as `ListedSettings` decides. Any thread may use it.
package enum OwnListing {
    private static let state = Mutex<(settings: ListedSettings, listing: ProcessListing)?>(nil)
    /// For the flags that a reload adds.
    private static let spareBytes = 1024
    private static let outdated = "the process list does not show the TLS settings in use, so a security scanner may report wrong results"

    /// To be called before a second thread is started. Returns a warning if the system does not allow it.
    package static func begin(_ settings: FlagSettings) -> String? {
        let (words, environment) = (Swift.CommandLine.arguments, ProcessEnvironment.all)
        let listed = ListedSettings(words: words, environment: environment, settings: settings)
        let canChange = settings.isFromFile || !settings.text("environment-file").isEmpty
        let shown: [String] = PasswordMask.apply(toArguments: words) + lines(environment).map(PasswordMask.apply(toVariable:))
        guard canChange || listed.words + lines(listed.environment) != shown else { return nil }
        do throws(SystemError) {
            let listing = try ProcessListing(arguments: listed.words, environment: lines(listed.environment), spareBytes: canChange ? spareBytes : 0)
            state.withLock { $0 = (listed, listing) }
            return nil
        } catch { return "\(outdated): \(error)" }
    }

    /// These flags are now in force as `settings` has them. Returns a warning if they cannot be shown.
    package static func update(_ names: Set<String>, from settings: FlagSettings) -> String? {
        state.withLock { state in
            guard var (listed, listing) = state else { return nil }
            listed.take(names, from: settings)
            let fits = listing.show(arguments: listed.words, environment: lines(listed.environment))
            state = (listed, listing)
            return fits ? nil : "\(outdated); restart the member"
        }
    }

    private static func lines(_ environment: ListedSettings.Environment) -> [String] { environment.map { "\($0.name)=\($0.value)" } }
}
