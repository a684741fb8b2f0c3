import EtcdBase
import Testing

@testable import Gateway

@Suite struct GatewayTests {
    @Test func `each path of the JSON gateway leads to its call, as stream or not`() throws {
        let contract = try ContractTable("gateway.tsv")
        let routes = Dictionary(uniqueKeysWithValues: Route.all().map { ("/v3/" + $0.path, $0) })
        var comparison = Comparison(contract)
        for row in contract.rows {
            guard let route = routes[row["path"]] else {
                comparison.add(row["path"], .notThere)
                continue
            }
            let shape: Route.Shape =
                switch row["streaming"].prefix(4) {
                case "none": .unary
                case "bidi": .bidirectional
                default: .serverStream
                }
            let isSame = route.call.string == "/" + row["rpc"] && route.shape == shape
            comparison.add(row["path"], isSame ? .asInTheContract : .different("\(route.call.string), \(route.shape)"))
        }
        comparison.add(ours: routes.keys, notIn: Set(contract.rows.map { $0["path"] }))
        try comparison.check()
    }
}
