import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools

/// Reads the answers of the v2 API that are not about keys.
enum MemberV2 {
    static func list(_ context: ContextV2, _ client: KeysClient) throws(KeysError) -> [MemberDescription] {
        let body: Bytes = try context.ask(client, KeysCall("GET", "/v2/members"), [200])
        do { return try .init(json: body.span) } catch { throw .unreadable }
    }

    static func member(_ body: Bytes) throws(KeysError) -> MemberDescription {
        try read(body) { reader throws(JSONError) in try MemberDescription(reading: &reader) }
    }

    /// The elements of a list that is a field of the answer.
    static func elements<Element>(
        of list: StaticString, in body: Bytes, _ one: (inout JSONReader) throws(JSONError) -> Element
    ) throws(KeysError) -> [Element] {
        try read(body) { reader throws(JSONError) -> [Element] in
            var found: [Element] = []
            var seen: UInt64 = 0
            try reader.open()
            while try reader.next(list, &seen) != nil {
                guard try reader.beginList() else { continue }
                while try reader.nextElement() { found.append(try one(&reader)) }
            }
            return found
        }
    }

    /// Reads an object for the text of one field; empty if it has none.
    static func field(_ name: StaticString, _ reader: inout JSONReader) throws(JSONError) -> String {
        var text: String = ""
        var seen: UInt64 = 0
        try reader.open()
        while try reader.next(name, &seen) != nil { text = try reader.string() ?? "" }
        return text
    }

    /// Reads an answer that is JSON.
    static func read<R>(_ body: Bytes, _ read: (inout JSONReader) throws(JSONError) -> R) throws(KeysError) -> R {
        do throws(JSONError) {
            var reader = try JSONReader(body.span)
            return try read(&reader)
        } catch { throw .unreadable }
    }

    /// The text of an error in an answer about members, users or roles.
    static func message(_ body: Bytes) -> String? {
        let text = try? read(body) { reader throws(JSONError) in try field("message", &reader) }
        return text?.isEmpty == false ? text : nil
    }
}

extension ContextV2 {
    /// Makes requests whose failure ends the tool, with `prefix` and without `Error:` before the text.
    func plain<Value>(_ prefix: String = "", _ body: (KeysClient) throws(KeysError) -> Value) throws(ExitError) -> Value {
        let client: KeysClient = try client()
        do throws(KeysError) { return try body(client) } catch { throw ClusterCommandsV2.refusal(prefix + error.description) }
    }

    /// A request whose answer has to have a `good` status, and to be readable by `read`.
    func answer<Value>(to request: KeysCall, _ good: [Int] = [200], failure: String = "", read: (Bytes) throws(KeysError) -> Value)
        throws(ExitError) -> Value
    {
        try plain(failure) { client throws(KeysError) in try read(ask(client, request, good)) }
    }

    /// A request whose answer only has to have a `good` status. `sentence` confirms it.
    func change(_ request: KeysCall, _ good: [Int] = [200, 201], failure: String = "", sentence: String) throws(ExitError) {
        try answer(to: request, good, failure: failure) { _ in }
        Terminal.print(sentence + "\n")
    }

    func members(failure: String = "") throws(ExitError) -> [MemberDescription] {
        try plain(failure) { client throws(KeysError) in try MemberV2.list(self, client) }
    }

    /// The only argument. `complaint` is the error for any other number of arguments.
    func argument(or complaint: String) throws(ExitError) -> String {
        guard arguments.count == 1 else { throw ClusterCommandsV2.refusal(complaint) }
        return arguments[0]
    }

    /// A request that is not about keys. An answer with another status is an error with the server's own text.
    func ask(_ client: KeysClient, _ request: KeysCall, _ good: [Int]) throws(KeysError) -> Bytes {
        limit(client)
        let answer = try client.send(request)
        guard !good.contains(answer.status) else { return answer.body }
        throw .other(MemberV2.message(answer.body) ?? "unexpected status code \(answer.status)")
    }
}
