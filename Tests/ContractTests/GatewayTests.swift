import EtcdBase
import EtcdWire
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
            let streaming = route.kind == .unary ? "none" : route.kind.isBidirectional ? "bidi" : "serv"
            let isSame = route.call.string == "/" + row["rpc"] && row["streaming"].hasPrefix(streaming)
            comparison.add(row["path"], isSame ? .asInTheContract : .different("\(route.call.string), \(route.kind)"))
        }
        comparison.add(ours: routes.keys, notIn: Set(contract.rows.map { $0["path"] }))
        try comparison.check()
    }
}
