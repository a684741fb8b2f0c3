import EtcdBase
import EtcdSystem
import Glibc
import Storage

extension WALWriter {
    /// Goes on as the log of another member. Every segment names its member, so one new segment takes the place of all: it has `entries`, which follow
    /// `base`, and `newState`. A start reads from the last segment that begins at or before its snapshot, and so finds either the old log or the new one.
    package mutating func rewrite(
        as metadata: WALMetadata, after base: WALSnapshot, entries: [Entry], _ newState: HardState
    ) throws(FileError) {
        let name = WALSegmentName(sequence: segments[segments.count - 1].name.sequence + 1, index: base.index)
        let message = WALEncoder.message(metadata)
        var fresh = WALEncoder()
        var records = ByteBuffer()
        fresh.appendStart(metadata: message, entries: [], state: HardState(), to: &records)
        if base.index > .zero { fresh.append(base, to: &records) }
        fresh.append(entries, to: &records)
        fresh.append(newState, to: &records)

        var file = try FileDescriptor("\(directory)/0.tmp", [.write, .create, .truncate])
        guard try file.lockExclusively() else { throw FileError("lock", file.path, code: EAGAIN) }
        try file.allocate(limits.segmentBytes)
        try file.write(records.span, at: 0)
        try file.sync()
        try Files.rename(file.path, to: "\(directory)/\(name)")
        try Files.syncDirectory(directory)
        file.path = "\(directory)/\(name)"

        segments = [WALSegmentFile(name: name, file: file)]
        (metadataBytes, encoder, offset, zerosEnd, state) = (message, fresh, records.count, 0, newState)
        lastIndex = entries.last?.index ?? base.index
        _ = try purge(kept: 1)
        try Files.syncDirectory(directory)
    }
}
