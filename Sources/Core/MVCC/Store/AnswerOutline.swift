import EtcdBase
import Storage

/// A place in an answer where something is still missing.
package struct AnswerGap {
    enum Content {
        case rows(RangeCursor)
        /// The length of the message that begins here and ends at `end`. The next `inner` gaps are in it.
        case length(end: Int, inner: Int)
    }

    /// Bytes of the answer's text before the gap.
    var position: Int
    var content: Content
    /// How many bytes belong here, as far as they are measured.
    var bytes = 0
    /// Of a message with a length.
    var length = 0
    /// What follows the rows.
    var tail = Bytes()
}

/// An answer that is made piece by piece: the text that is there, and gaps in it.
///
/// ```
///   a range          header, rows … │ rows, count
///   a transaction    header │ length │ range: header │ rows, count │ length │ deletion: …
/// ```
/// A message begins with its length. So all rows are measured before the first byte is sent. Only then they are read for the answer, as the
/// client takes it, so that an answer of a gigabyte needs little memory. All is read as of the moment at which the request ran.
package final class AnswerOutline {
    private final class Part {
        var bytes: ByteBuffer = .init()
    }

    private var text: ByteBuffer
    /// The text that comes before, where it is too long for one part.
    private var earlier: Queue<Part> = Queue()
    private var earlierBytes: Int = 0
    private var gaps: [AnswerGap]
    /// The gap that is measured or sent next.
    private var next = 0
    /// In the gap that is being measured.
    private var ahead: RangeCursor?
    /// How much of the text is sent.
    private var position = 0
    private var lastPartBytes = 0
    package private(set) var sentBytes = 0
    /// Of the whole answer, as far as it is measured.
    package private(set) var bytes: Int
    package private(set) var isMeasured = false
    /// The time that all this has taken, in rows.
    package private(set) var cost = 0

    /// The oldest revision that the index must still know.
    package let revision: Int64

    /// Takes over what was written from `start` on.
    package init(_ out: inout ByteBuffer, from start: Int, _ gaps: [AnswerGap]) {
        var (gaps, revision) = (gaps, Int64.max)
        for place in gaps.indices {
            gaps[place].position -= start
            switch gaps[place].content {
            case .rows(let rows): revision = min(revision, rows.revision)
            case .length(let end, let inner): gaps[place].content = .length(end: end - start, inner: inner)
            }
        }
        self.gaps = gaps
        self.revision = revision
        bytes = out.count - start
        text = ByteBuffer(capacity: out.count - start)
        text.append(out.span._extracting(unchecked: start, count: out.count - start))
        out.truncate(to: start)
    }

    /// A range of which `rows` are left.
    package convenience init(_ out: inout ByteBuffer, from start: Int, _ rows: RangeCursor) {
        let gap = AnswerGap(position: out.count, content: .rows(rows))
        self.init(&out, from: start, [gap])
    }

    package var textBytes: Int { text.count + earlierBytes }
    package var isSent: Bool { isMeasured && next == gaps.count && position == text.count && earlier.isEmpty }

    /// It is a range of many rows, and looking one up takes longer than copying it.
    package var hasShortRows: Bool {
        guard gaps.count == 1, case .rows(let rows) = gaps[0].content else { return false }
        return !rows.keysOnly && rows.readCount > 1_000 && textBytes < rows.readCount * 512
    }

    /// Of the range that is being sorted, if there is one.
    package var sortSize: SortSize? {
        guard !isMeasured, next < gaps.count, case .rows(let rows) = gaps[next].content else { return nil }
        return rows.sortSize
    }

    /// The memory that this sort is yet to take for the keys that it has so far.
    package var sortingBytes: Int {
        guard !isMeasured, next < gaps.count, case .rows(let rows) = gaps[next].content else { return 0 }
        return rows.sorter?.sortingBytes ?? 0
    }

    // MARK: Jobs

    /// A job for the next piece, which `prepare` or `appendPart` takes up. Nil if that piece is short, or needs only the index. The limits are theirs.
    package func beginJob(in store: borrowing Store, textMax: Int, bytesMax: Int, rowsMax: Int) throws(StoreError) -> RowJob? {
        guard let place = gaps[next...].firstIndex(where: { if case .rows = $0.content { true } else { false } }),
            case .rows(var rows) = gaps[place].content
        else { return nil }
        if isMeasured {
            // A part ends with a job's rows, and an answer that fits into one part is not cut.
            guard bytes > bytesMax || gaps.count == 1, gaps[place].bytes > bytesMax / 16, earlier.isEmpty, gaps[place].position - position < bytesMax
            else { return nil }
            // To join a text and a job's rows would copy both.
            let isBehindText: Bool = gaps.count == 1 && position == 0 && !text.isEmpty && gaps[0].position == text.count
            if isBehindText, bytes > bytesMax {
                makePartOfText()
                return nil
            }
            defer { gaps[place].content = .rows(rows) }
            return try store.beginJob(&rows, bytesMax: bytesMax, rowsMax: rowsMax)
        }
        next = place
        guard rows.isSorting || isFilling(textMax) else {
            rows = ahead ?? rows
            defer { ahead = rows }
            return try store.beginJob(&rows, bytesMax: nil, rowsMax: rowsMax)
        }
        defer { gaps[place].content = .rows(rows) }
        guard !rows.isSorting else { return try store.beginJob(&rows, bytesMax: nil, rowsMax: rowsMax) }
        if text.count >= bytesMax { makePartOfText() }
        let job: RowJob? = try store.beginJob(&rows, bytesMax: min(bytesMax, textMax - earlierBytes), rowsMax: rowsMax)
        job?.bytes.take(&text)
        return job
    }

    /// Requires a single gap at the end of the text, of which nothing is sent.
    private func makePartOfText() {
        let part = Part()
        earlierBytes += text.count
        part.bytes.take(&text)
        earlier.append(part)
        gaps[0].position = 0
    }

    private func isFilling(_ textMax: Int) -> Bool { gaps.count == 1 && ahead == nil && textBytes < textMax }

    // MARK: Measuring

    /// Does the next piece of what comes before the first part: it looks at up to `rowsMax` rows. As long as the text has less than `textMax` bytes, a
    /// single gap is filled instead, so that its rows are read only once.
    package func prepare(from store: borrowing Store, textMax: Int, rowsMax: Int) throws(StoreError) {
        var left = rowsMax
        defer { cost += rowsMax - left }
        while left > 0, next < gaps.count {
            guard case .rows(let rows) = gaps[next].content else {
                next += 1
                continue
            }
            let job: RowJob? = (ahead ?? rows).job
            defer { if job != nil { left = 0 } }
            if job?.isSort ?? rows.isSorting {
                try sort(rows, from: store, rowsMax: left)
                left = 0
            } else if rows.job != nil || isFilling(textMax) {
                left -= try fill(rows, from: store, textMax: textMax, rowsMax: left)
            } else {
                left -= try measure(rows, from: store, rowsMax: left)
            }
        }
        if next == gaps.count { endMeasuring() }
    }

    private func sort(_ gap: RangeCursor, from store: borrowing Store, rowsMax: Int) throws(StoreError) {
        var rows = gap
        _ = try store.measure(&rows, rowsMax: rowsMax)
        gaps[next].content = .rows(rows)
    }

    /// Both return what it has cost, in rows.
    private func fill(_ gap: RangeCursor, from store: borrowing Store, textMax: Int, rowsMax: Int) throws(StoreError) -> Int {
        var rows = gap
        try store.appendRows(of: &rows, bytesMax: textMax - textBytes, rowsMax: rowsMax, into: &text)
        let cost = rows.cost - gap.cost
        if rows.isAtEnd {
            rows.appendTail(into: &text)
            gaps = []
        } else {
            gaps[0].content = .rows(rows)
            gaps[0].position = text.count
        }
        bytes = textBytes
        return cost
    }

    private func measure(_ gap: RangeCursor, from store: borrowing Store, rowsMax: Int) throws(StoreError) -> Int {
        var rows = ahead ?? gap
        let before = rows.cost
        var count = try store.measure(&rows, rowsMax: rowsMax)
        ahead = rows.isAtEnd ? nil : rows
        if rows.isAtEnd {
            var tail = ByteBuffer()
            rows.appendTail(into: &tail)
            count += tail.count
            gaps[next].tail = Bytes(tail.freeze())
        }
        gaps[next].bytes += count
        bytes += count
        if rows.isAtEnd { next += 1 }
        return max(1, rows.cost - before)
    }

    /// The innermost messages come last, and their lengths are part of those around them.
    private func endMeasuring() {
        var after = [Int](repeating: 0, count: gaps.count + 1)
        for place in gaps.indices.reversed() {
            if case .length(let end, let inner) = gaps[place].content {
                let length = end - gaps[place].position + after[place + 1] - after[place + 1 + inner]
                gaps[place].length = length
                gaps[place].bytes = varintSize(UInt64(length))
            }
            after[place] = after[place + 1] + gaps[place].bytes
        }
        bytes = textBytes + after[0]
        isMeasured = true
        next = 0
    }

    // MARK: Sending

    /// Appends the next part: some text up to a gap, or about `bytesMax` bytes of rows. Requires that all is measured and not all is sent.
    package func appendPart(from store: borrowing Store, bytesMax: Int, rowsMax: Int, into out: inout ByteBuffer) throws(StoreError) {
        precondition(isMeasured && !isSent)
        let start = out.count
        var left = rowsMax
        if let part = earlier.popFirst() {
            earlierBytes -= part.bytes.count
            out.take(&part.bytes)
            left = 0
        }
        defer { cost += rowsMax - left }
        while !isSent, left > 0, out.count - start < bytesMax {
            let stop = next < gaps.count ? gaps[next].position : text.count
            // Not in pieces: a part has whole rows, which can be translated.
            if position == 0, stop == text.count, stop > 0 {
                out.take(&text)
            } else {
                out.append(text.span._extracting(unchecked: position, count: stop - position))
                position = stop
            }
            guard next < gaps.count else { break }
            if position == text.count { releaseText() }
            guard out.count - start < bytesMax else { break }
            switch gaps[next].content {
            case .length:
                out.append(varint: UInt64(gaps[next].length))
                next += 1
            case .rows(var rows):
                let before = rows.cost
                // A part ends with a whole row. Growing step by step would copy it several times.
                let expected: Int = min(bytes - sentBytes, max(lastPartBytes, bytesMax + bytesMax / 8))
                if rows.job == nil { out.reserve(max(0, expected - (out.count - start))) } else { left = 0 }
                if !rows.hasAllRows { try store.appendRows(of: &rows, bytesMax: bytesMax, rowsMax: left, into: &out) }
                left -= max(1, rows.cost - before)
                gaps[next].content = .rows(rows)
                guard rows.hasAllRows else { continue }
                let tail = gaps[next].tail
                out.append(tail.span)
                next += 1
            }
        }
        lastPartBytes = out.count - start
        sentBytes += lastPartBytes
        // What may be left has no bytes: a range without keys, or deleted keys behind the last row.
        if sentBytes == bytes { (next, position) = (gaps.count, text.count) }
    }

    /// All of it is sent, and the last gap follows.
    private func releaseText() {
        text.removeAll(keepingCapacity: false)
        (position, gaps[next].position) = (0, 0)
    }
}
