import EtcdBase

/// A Go map from strings to any values, which is the only kind of map that a template meets.
package final class GoMap {
    static let typeName = "map[string]interface {}"

    package let entries: [[UInt8]: GoValue]
    package let isNil: Bool
    let footprintBytes: Int
    let nesting: Int

    package init(_ entries: [[UInt8]: GoValue], isNil: Bool = false) {
        self.entries = entries.mapValues(\.stored)
        self.isNil = isNil
        footprintBytes = entries.reduce(32) { $0 + 32 + $1.key.count + $1.value.footprintBytes }
        nesting = entries.values.reduce(0) { max($0, $1.nesting) } + 1
    }

    /// In the order of the keys' bytes.
    package var sorted: [(key: [UInt8], value: GoValue)] { entries.sorted { $0.key.compare($1.key.rawSpan) < 0 } }
}
