/// How a backup is stored: compressed with zstd, encrypted in the format of `age`, both in this order, or neither.
package struct Packing: Sendable {
    package let compresses: Bool
    /// Each of them can decrypt by itself; none: nothing is encrypted.
    package let recipients: [AgeRecipient]

    package init(compresses: Bool, recipients: [AgeRecipient]) {
        self.compresses = compresses
        self.recipients = recipients
    }

    package var isPlain: Bool { !compresses && recipients.isEmpty }

    /// What the programs `zstd` and `age` would add to a file's name.
    package var suffix: String { (compresses ? ".zst" : "") + (recipients.isEmpty ? "" : ".age") }

    /// `target` is synced on return, and is not there after a failure. `progress` receives the bytes read so far and in total.
    /// An encrypted file carries `label` in the clear: words of printable ASCII.
    package func pack(file: String, to target: String, label: [String] = [], progress: @escaping (Int, Int) -> Void = { _, _ in })
        throws(ArchiveError)
    {
        try packed(ArchiveStream(file: file, progress: progress), label: label).write(to: target)
    }

    package static func label(ofEncrypted file: String) throws(ArchiveError) -> [String] {
        try AgeHeader.label(ArchiveStream(file: file, progress: { _, _ in }))
    }

    package func pack(_ bytes: [UInt8]) throws(ArchiveError) -> [UInt8] { try packed(ArchiveStream(bytes)).rest(bytesMax: .max) ?? [] }

    private func packed(_ plain: ArchiveStream, label: [String] = []) throws(ArchiveError) -> ArchiveStream {
        let stream = compresses ? ZstdCompressor.stream(plain) : plain
        return recipients.isEmpty ? stream : try AgePayload.encrypting(stream, to: recipients, label: label)
    }
}
