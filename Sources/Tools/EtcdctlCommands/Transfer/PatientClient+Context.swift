import CommandLine
import EtcdClientCore
import KeyTools

extension PatientClient {
    convenience init(_ context: CommandContext) throws(ExitError) {
        let client: BlockingClient = try context.quietClient()
        self.init(client, commandTimeout: context.commandTimeout, hasOwnTimeout: context.hasOwnTimeout)
    }
}
