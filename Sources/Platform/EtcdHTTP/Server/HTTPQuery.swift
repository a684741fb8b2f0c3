import EtcdBase

extension HTTPRequest {
    /// The values of a query parameter, in order, percent-decoded; a parameter without a value counts as an empty one.
    package func queryValues(_ name: String) -> [String] {
        query.split(separator: "&").compactMap { pair in
            let parts = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard Self.percentDecoded(parts[0]) == name else { return nil }
            return parts.count == 2 ? Self.percentDecoded(parts[1]) : ""
        }
    }

    private static func percentDecoded(_ text: Substring) -> String {
        String(decoding: PercentEncoding.decoded(text.utf8, plusIsBlank: true), as: UTF8.self)
    }
}
