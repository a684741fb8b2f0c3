import EtcdHTTP
import EtcdWire

extension JSONWriter {
    /// An answer with one object.
    static func answer(_ fields: (inout JSONWriter) -> Void) -> PlainAnswer {
        var json = JSONWriter()
        json.open()
        fields(&json)
        json.close()
        return ConsolePages.json(json.take())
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

    /// Also an empty one.
    mutating func list(_ name: String, texts: [String]) {
        self.name(name)
        openList()
        for text in texts { value(text) }
        closeList()
    }

    /// An object for each row.
    mutating func list<Row>(_ name: String, _ rows: [Row], _ fields: (Row, inout JSONWriter) -> Void) {
        self.name(name)
        openList()
        for row in rows {
            open()
            fields(row, &self)
            close()
        }
        closeList()
    }
}
