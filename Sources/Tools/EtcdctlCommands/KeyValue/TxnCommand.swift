import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools
import TextFormats

enum TxnCommand {
    static var command: Command {
        Command(
            "txn [options]", "Compare keys, and run operations atomically depending on the result",
            text: """
                Reads three blocks of lines from standard input, with an empty line after each: comparisons, what to do if all of them
                hold, and what to do otherwise. Any block may be empty. The transaction is atomic.

                A comparison is TARGET("key") RELATION "value". Targets: value, version, create, mod, lease. Relations: = != < >
                Write operations as etcdctl commands: get, put and del, with their flags. A del with a range end needs --range.
                A key or value with spaces needs quotes: '...' is taken literally, and "..." supports escapes such as \\" and \\n.
                """,
            examples: #"""
                printf 'value("color") = "blue"\n\nput color green\n\nget color\n\n' | etcdctl txn
                """#,
            flags: [.bool("interactive", "i", "prompt for each block")]
        ) { invocation throws(ExitError) in
            let context = CommandContext(invocation)
            guard context.arguments.isEmpty else { throw .arguments("txn command does not accept argument") }
            var input = LineReader()
            let isInteractive = context.bool("interactive")
            func prompt(_ text: String) { if isInteractive { Terminal.print(text + "\n") } }
            prompt("compares:")
            let comparisons = try block(of: "comparisons", &input).map(ComparisonText.parse)
            prompt("success requests (get, put, del):")
            let success = try block(of: "requests for success", &input).map(TxnText.operation)
            prompt("failure requests (get, put, del):")
            let failure = try block(of: "requests for failure", &input, isLast: true).map(TxnText.operation)
            if let text = try input.leftover() {
                throw .input(
                    "\(GoText.quote(text)) follows the third empty line of standard input, which ends the transaction. "
                        + "Nothing was done; write one empty line after each block, and none inside")
            }
            let client = try context.client()
            let response = try attempt { () throws(ClientError) in
                try client.transaction(if: comparisons, then: success, else: failure).message
            }
            try context.output.print(response, json: { json(response, &$0) }, keys: { $0.add(response) })
        }.countingItsArguments
    }

    /// Reads lines up to an empty one. Input that ends before it may have been cut short.
    /// The end of a file or pipe also ends the last block, if that block has begun. At a terminal, Ctrl-D cancels the transaction.
    private static func block(of content: String, _ input: inout LineReader, isLast: Bool = false) throws(ExitError) -> [String] {
        let mayEndWithInput: Bool = isLast && !StandardStreams.isTerminal(0)
        var lines: [String] = []
        while true {
            guard let line = try input.next() ?? (mayEndWithInput ? input.takeUnterminatedLine() : nil) else {
                if mayEndWithInput, !lines.isEmpty { return lines }
                throw .input(
                    "EOF\nStandard input ends before the empty line behind the \(content). Nothing was done; write "
                        + "three blocks, with one empty line after each, even after an empty block")
            }
            let text: String = Words.trimmed(line)
            if text.isEmpty { return lines }
            lines.append(text)
        }
    }

    /// As Go marshals its types: every result is inside a "Response" object.
    private static func json(_ response: Etcdserverpb.TxnResponse, _ json: inout JSONWriter) {
        json.open()
        json.field("header", message: response.header)
        json.field("succeeded", bool: response.succeeded)
        if !response.responses.isEmpty {
            json.list("responses", response.responses) { item, json in
                json.name("Response")
                if case .responseTxn(let inner)? = item.response {
                    json.open()
                    json.name("response_txn")
                    self.json(inner, &json)
                    json.close()
                } else {
                    json.value(item)
                }
            }
        }
        json.close()
    }
}
