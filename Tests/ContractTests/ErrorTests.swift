import EtcdWire
import Testing

@Suite struct ErrorTests {
    @Test func `each gRPC error of the contract has its text and the code that arrives at a client`() throws {
        let contract = try ContractTable("errors.tsv")
        var comparison = Comparison(contract)
        let rows = contract.rows.filter { $0["api"] == "grpc" }
        for row in rows {
            guard let error = GRPCError(rawValue: row["message"]) else {
                comparison.add(row["symbol"], .notThere)
                continue
            }
            let code = row["wire_code"].isEmpty ? row["code"] : row["wire_code"]
            comparison.add(row["symbol"], faults: "\(error.code)" == code ? [] : ["code \(error.code)"])
        }
        comparison.add(ours: GRPCError.allCases.map(\.text), notIn: Set(rows.map { $0["message"] }))
        try comparison.check()
    }
}
