/// A row of the database that cannot be read.
package struct DamagedRow: Error, Equatable, CustomStringConvertible {
    package var bucket: String
    package var key: String
    package var reason: String

    package init(bucket: String, key: String, reason: String) {
        self.bucket = bucket
        self.key = key
        self.reason = reason
    }

    package var description: String {
        "the database's bucket \(bucket) holds a damaged row \(key): \(reason)"
    }
}
