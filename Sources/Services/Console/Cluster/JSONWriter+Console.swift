import EtcdHTTP
import EtcdWire

extension JSONWriter {
    /// An answer with one object.
    static func answer(_ fields: (inout JSONWriter) -> Void) -> PlainAnswer {
        var json = JSONWriter()
        json.open()
        fields(&json)
        json.close()
        return PlainAnswer(status: 200, headers: [("Content-Type", "application/json")], body: json.take())
    }

    /// Null for nil.
    mutating func field(_ name: String, number: Double?) {
        self.name(name)
        literal(number.flatMap { $0.isFinite ? "\($0)" : nil } ?? "null")
    }

    /// Without the quotes of 64-bit numbers.
    mutating func field(_ name: String, count: Int) {
        self.name(name)
        literal(String(count))
    }
}
