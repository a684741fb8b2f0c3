import CommandLine
import EtcdClientCore
import KeyTools

extension PatientClient {
    convenience init(_ context: CommandContext) throws(ExitError) {
        let client: BlockingClient = try context.client()
        // Refusals are expected here, and those that count are explained.
        if !context.bool("debug") { client.channel.onAttemptFailed = nil }
        self.init(client, commandTimeout: context.commandTimeout, hasOwnTimeout: context.hasOwnTimeout)
    }
}
