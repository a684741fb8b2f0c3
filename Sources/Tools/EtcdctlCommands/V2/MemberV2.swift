import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire

/// Reads the answers of the v2 API that are not about keys.
enum MemberV2 {
    static func list(_ context: ContextV2, _ client: KeysClient) throws(KeysError) -> [MemberDescription] {
        let body: Bytes = try context.ask(client, KeysCall("GET", "/v2/members"), [200])
        do { return try .init(json: body.span) } catch { throw .unreadable }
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
    /// A request whose answer only has to have a `good` status. Its failure ends the tool.
    func change(_ client: KeysClient, _ request: KeysCall, _ good: [Int]) throws(ExitError) {
        _ = try ClusterCommandsV2.plain { () throws(KeysError) in try ask(client, request, good) }
    }

    /// A request that is not about keys. An answer with another status is an error with the server's own text.
    func ask(_ client: KeysClient, _ request: KeysCall, _ good: [Int]) throws(KeysError) -> Bytes {
        limit(client)
        let answer = try client.send(request)
        guard !good.contains(answer.status) else { return answer.body }
        throw .other(MemberV2.message(answer.body) ?? "unexpected status code \(answer.status)")
    }
}
