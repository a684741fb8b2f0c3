import EtcdBase

/// Values by name, in the order of the names' bytes, which is that of the database's rows.
///
/// Names are compared as bytes, as every member of the cluster must: Swift takes two spellings of "é" for equal text.
struct NamedRows<Row: Sendable>: Sendable {
    private(set) var names: [[UInt8]] = []
    private var rows: [Row] = []

    var count: Int { rows.count }
    var indices: Range<Int> { rows.indices }

    /// By position in the order of the names.
    subscript(position: Int) -> Row {
        get { rows[position] }
        _modify { yield &rows[position] }
    }

    func position(of name: RawSpan) -> Int? {
        let place = firstPosition(notBefore: name)
        return place < names.count && names[place].equals(name) ? place : nil
    }

    func position(of name: [UInt8]) -> Int? { position(of: name.rawSpan) }

    /// Adds the row, or replaces the one with this name.
    mutating func set(_ name: [UInt8], _ row: Row) {
        let place = firstPosition(notBefore: name.rawSpan)
        if place < names.count, names[place] == name {
            rows[place] = row
        } else {
            names.insert(name, at: place)
            rows.insert(row, at: place)
        }
    }

    mutating func remove(at position: Int) {
        names.remove(at: position)
        rows.remove(at: position)
    }

    private func firstPosition(notBefore name: RawSpan) -> Int {
        var low = 0
        var high = names.count
        while low < high {
            let middle = (low + high) / 2
            if names[middle].compare(name) < 0 { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
