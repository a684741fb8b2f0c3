import EtcdBase

/// A header field of one of HPACK's tables: where its text lies, and what the server needs to know of it whenever it is named.
struct HPACKEntry: Sendable {
    /// The name's place. The value follows.
    var start: UInt16
    let nameCount: UInt16
    let valueCount: UInt16
    let kind: FieldKind
    let hasLegalValue: Bool

    var count: Int { Int(nameCount) + Int(valueCount) }
}

/// The fields that clients have sent before, and name by a number now (RFC 7541 §2.3.2).
struct HPACKTable: ~Copyable {
    /// SETTINGS_HEADER_TABLE_SIZE, of which the server announces no other value.
    static let bytesMax = 4096
    /// What each field counts beside its text (RFC 7541 §4.1).
    static let overhead = 32

    private var text = ByteBuffer()
    /// Oldest first. Those before `first` are gone, and so is their text.
    private var entries: [HPACKEntry] = []
    private var first = 0
    private var bytes = 0
    private var capacity = bytesMax
    /// Counts what may have given the numbers another meaning.
    private(set) var changes = 0

    /// 0 is the newest. Nil beyond the oldest.
    subscript(number: Int) -> HPACKEntry? { number < entries.count - first ? entries[entries.count - 1 - number] : nil }

    @_lifetime(borrow self)
    func text(of entry: HPACKEntry) -> RawSpan { text.span._extracting(unchecked: Int(entry.start), count: entry.count) }

    mutating func resize(to capacity: Int) {
        changes += 1
        self.capacity = capacity
        evict(until: capacity)
    }

    /// `field`: name and value without anything between them.
    mutating func add(_ field: RawSpan, nameCount: Int, _ kind: FieldKind, hasLegalValue: Bool) {
        changes += 1
        let added = field.byteCount + Self.overhead
        evict(until: capacity - added)
        // RFC 7541 §4.4: a field that does not fit empties the table.
        guard added <= capacity else { return }
        if text.count + field.byteCount > 2 * Self.bytesMax || entries.count > 2 * Self.bytesMax / Self.overhead { compact() }
        entries.append(
            HPACKEntry(
                start: UInt16(text.count), nameCount: UInt16(nameCount), valueCount: UInt16(field.byteCount - nameCount), kind: kind,
                hasLegalValue: hasLegalValue))
        text.append(field)
        bytes += added
    }

    private mutating func evict(until limit: Int) {
        while bytes > max(0, limit) {
            bytes -= entries[first].count + Self.overhead
            first += 1
        }
    }

    /// Drops what is gone.
    private mutating func compact() {
        let start = first < entries.count ? Int(entries[first].start) : text.count
        var rest = ByteBuffer(capacity: 2 * Self.bytesMax)
        rest.append(text.span._extracting(unchecked: start, count: text.count - start))
        swap(&text, &rest)
        entries.removeFirst(first)
        first = 0
        for index in entries.indices { entries[index].start -= UInt16(start) }
    }
}

/// The fields that have a number in every header block (RFC 7541 appendix A).
struct HPACKStaticTable: Sendable {
    static let shared = HPACKStaticTable()
    static let count = 61

    let text: Bytes
    let entries: [HPACKEntry]

    private init() {
        var text = ByteBuffer()
        entries = Self.fields.split(separator: "\n").map { line in
            let parts = line.split(separator: " ", maxSplits: 1)
            let (name, value) = (Bytes(String(parts[0])), Bytes(parts.count > 1 ? String(parts[1]) : ""))
            defer {
                text.append(name.span)
                text.append(value.span)
            }
            return HPACKEntry(
                start: UInt16(text.count), nameCount: UInt16(name.count), valueCount: UInt16(value.count), kind: FieldKind(name.span),
                hasLegalValue: true)
        }
        precondition(entries.count == Self.count)
        self.text = Bytes(text.freeze())
    }

    private static let fields = """
        :authority
        :method GET
        :method POST
        :path /
        :path /index.html
        :scheme http
        :scheme https
        :status 200
        :status 204
        :status 206
        :status 304
        :status 400
        :status 404
        :status 500
        accept-charset
        accept-encoding gzip, deflate
        accept-language
        accept-ranges
        accept
        access-control-allow-origin
        age
        allow
        authorization
        cache-control
        content-disposition
        content-encoding
        content-language
        content-length
        content-location
        content-range
        content-type
        cookie
        date
        etag
        expect
        expires
        from
        host
        if-match
        if-modified-since
        if-none-match
        if-range
        if-unmodified-since
        last-modified
        link
        location
        max-forwards
        proxy-authenticate
        proxy-authorization
        range
        referer
        refresh
        retry-after
        server
        set-cookie
        strict-transport-security
        transfer-encoding
        user-agent
        vary
        via
        www-authenticate
        """
}
