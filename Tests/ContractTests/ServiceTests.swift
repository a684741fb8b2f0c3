import EtcdBase
import EtcdHTTP
import Service
import Testing

@testable import Member

@Suite struct ServiceTests {
    @Test func `each gRPC method of the contract is served under its path, as unary call or as stream`() throws {
        let contract = try ContractTable("rpc.tsv")
        var comparison = Comparison(contract)
        let services = ServiceTable()
        for row in contract.rows where row["method"] != "-" {
            let isStream = row["client_streaming"] == "yes" || row["server_streaming"] == "yes"
            let finding: Finding =
                switch services.route(Bytes(row["full_path"]).span) {
                case .unimplemented: .notThere
                case .unary: isStream ? .different("unary") : .asInTheContract
                case .streaming: isStream ? .asInTheContract : .different("a stream")
                }
            comparison.add("\(row["service"])/\(row["method"])", finding)
        }
        try comparison.check()
    }
}
