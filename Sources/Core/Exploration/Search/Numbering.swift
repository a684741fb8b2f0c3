/// Gives each distinct value a number, so that a state can consist of a few numbers.
struct Numbering<Key: Hashable, Value> {
    private var numbers: [Key: Int] = [:]
    private var values: [Value] = []

    var count: Int { values.count }

    subscript(number: Int) -> Value { values[number] }

    /// `value` is evaluated only for a new key.
    mutating func number(of key: Key, _ value: @autoclosure () -> Value) -> Int {
        if let number = numbers[key] { return number }
        numbers[key] = values.count
        values.append(value())
        return values.count - 1
    }
}
