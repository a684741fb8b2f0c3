import MemberFlags

@testable import CommandLine
@testable import TextFormats

extension FuzzTarget {
    /// The configuration file.
    static let yaml = FuzzTarget(
        name: "yaml",
        seeds: {
            [
                """
                # A member.
                name: 'm1'
                data-dir: /data
                snapshot-count: 5000
                backend-batch-interval: 50000000
                listen-client-urls: http://localhost:12379
                advertise-client-urls: http://localhost:12379,http://127.0.0.1:12380
                initial-cluster: m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380
                cors:
                log-outputs: [stderr]
                socket-options:
                  reuse-port: true
                client-transport-security: {cert-file: a, key-file: "b"}
                """,
                #"{"name": "j", "snapshot-count": 7, "log-outputs": ["stdout"], "heartbeat-interval": 100}"#,
                "name: |\n  a\n  b\nauth-token: >-\n  jwt,sign-method=RS256,\n  ttl=10m\nlog-rotation-config-json: '{\"maxsize\": 1}'\n",
            ].map { Array($0.utf8) }
        },
        words: EtcdFlags.set.definitions.map { "\n\($0.name): " } + [
            "18446744073709551615", "-1", "1h30m", "\n  ", "? ", "- ", "&a ", "*a", "!!str ", "<<: ", "!!binary ", "\n---\n", "1e9",
        ],
        check: { (input) throws(Finding) in
            if let node = try? YAMLParser.parse(input) {
                let copy = try? YAMLParser.parse(Array(text(node).utf8))
                try require(copy.map(content) == content(node), "written in quotes and read, a text has another content")
            }
            try withFile(input) { (path) throws(Finding) in _ = try? EtcdInvocation(arguments: ["--config-file", path], environment: []) }
        })

    /// The node as one line, with every text in quotes.
    private static func text(_ node: YAMLNode) -> String {
        switch node.content {
        case .scalar(let text, _): quoted(text)
        case .sequence(let items): "[" + items.map(text).joined(separator: ", ") + "]"
        // Without the question mark a key may have no more than 1024 characters.
        case .mapping(let pairs): "{" + pairs.map { "? \(quoted($0.key)) : \(text($0.value))" }.joined(separator: ", ") + "}"
        }
    }

    private static func quoted(_ text: String) -> String {
        let characters = text.unicodeScalars.map { scalar in
            let isPlain = scalar.value >= 32 && scalar.value < 127 && scalar != "\"" && scalar != "\\"
            let digits = String(scalar.value, radix: 16)
            return isPlain ? String(Character(scalar)) : "\\U" + String(repeating: "0", count: 8 - digits.count) + digits
        }
        return "\"" + characters.joined() + "\""
    }

    /// The node without its line numbers and quotes.
    private static func content(_ node: YAMLNode) -> YAMLNode {
        switch node.content {
        case .scalar(let text, _): YAMLNode(content: .scalar(text, isPlain: false), line: 1)
        case .sequence(let items): YAMLNode(content: .sequence(items.map(content)), line: 1)
        case .mapping(let pairs):
            YAMLNode(content: .mapping(pairs.map { .init(key: $0.key, line: 1, value: content($0.value)) }), line: 1)
        }
    }
}
