/// A key or a value: any bytes. A string literal gives its UTF-8, and `description` reads the bytes as UTF-8.
public struct ByteString: Hashable, Sendable {
    /// The bytes themselves.
    public var bytes: [UInt8]

    /// Takes an array, a slice or Foundation's `Data`.
    public init(_ bytes: some Sequence<UInt8>) { self.bytes = Array(bytes) }

    /// The UTF-8 of a text. A byte string that was interpolated into the text has its own bytes again.
    public init(_ text: some StringProtocol) { bytes = ByteEscape.restore(Array(text.utf8)) }

    init(bytes: [UInt8]) { self.bytes = bytes }

    /// The text; nil if the bytes are not valid UTF-8.
    public var string: String? { String(validating: bytes, as: UTF8.self) }

    /// One after the other.
    public static func + (first: ByteString, second: ByteString) -> ByteString { ByteString(bytes: first.bytes + second.bytes) }
}

extension ByteString: Comparable {
    /// Byte by byte, as etcd orders keys.
    public static func < (first: ByteString, second: ByteString) -> Bool { first.bytes.lexicographicallyPrecedes(second.bytes) }
}

extension ByteString: RandomAccessCollection {
    /// Zero.
    public var startIndex: Int { 0 }
    /// The number of bytes.
    public var endIndex: Int { bytes.count }
    /// One byte.
    public subscript(position: Int) -> UInt8 { bytes[position] }
}

extension ByteString: CustomStringConvertible {
    /// The text, with U+FFFD in place of invalid UTF-8.
    public var description: String { String(decoding: bytes, as: UTF8.self) }
}

extension ByteString: ExpressibleByStringInterpolation {
    /// The UTF-8 of a literal.
    public init(stringLiteral text: String) { self.init(text) }

    /// The parts of a literal, one after the other.
    public init(stringInterpolation: StringInterpolation) { bytes = stringInterpolation.bytes }

    /// Inserts a byte string as it is, also if it is not UTF-8, and every other value as its description.
    public struct StringInterpolation: StringInterpolationProtocol {
        var bytes: [UInt8] = []

        /// Empty.
        public init(literalCapacity: Int, interpolationCount: Int) {}
        /// Appends text.
        public mutating func appendLiteral(_ literal: String) { bytes += literal.utf8 }
        /// Appends bytes.
        public mutating func appendInterpolation(_ value: ByteString) { bytes += value.bytes }
        /// Appends bytes.
        public mutating func appendInterpolation(_ value: Slice<ByteString>) { bytes += value }
        /// Appends a description.
        public mutating func appendInterpolation<Value>(_ value: Value) { bytes += ByteString(String(describing: value)).bytes }
    }
}

/// What can be given as a key or a value: `String`, `Substring`, `[UInt8]`, ``ByteString``, and your own types. A value can also be any
/// collection of bytes, such as `Data`.
public protocol ByteStringConvertible {
    /// The bytes that are stored.
    var byteString: ByteString { get }
}

extension ByteString: ByteStringConvertible {
    /// Itself.
    public var byteString: ByteString { self }
}

extension String: ByteStringConvertible {
    /// Its UTF-8.
    public var byteString: ByteString { ByteString(self) }
}

extension Substring: ByteStringConvertible {
    /// Its UTF-8.
    public var byteString: ByteString { ByteString(self) }
}

extension [UInt8]: ByteStringConvertible {
    /// Its bytes.
    public var byteString: ByteString { ByteString(bytes: self) }
}
