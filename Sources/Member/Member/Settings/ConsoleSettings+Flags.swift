import APIV2
import Console
import MemberFlags

extension ConsoleSettings {
    /// Nil without `--enable-ui`.
    init?(member flags: EtcdConfiguration) {
        guard flags.enableUI else { return nil }
        self.init(servedBy: .member, name: flags.name, isReadOnly: flags.isUIReadOnly)
        hasV2 = flags.enableV2
        bodyLimitV2 = KeysRequest.bodyLimit
    }
}
