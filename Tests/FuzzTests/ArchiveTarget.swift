import Archives

extension FuzzTarget {
    /// Made for these targets.
    private static let secret = "AGE-SECRET-KEY-1KRMMT3XH9U79WAFR9FPFX6PXH38L2M9REF4J28Y079SKNXJEDZ8QDXCHFX"
    private static let identities = try! AgeIdentity.parse(Array(secret.utf8), source: "the target")
    private static let content = Array(String(repeating: "a snapshot, a change, ", count: 20).utf8)

    /// An encrypted backup.
    static let age = FuzzTarget(
        name: "age",
        seeds: {
            let recipients = identities.map(\.recipient)
            let files = [(false, recipients), (true, recipients + recipients)].map { try! Packing(compresses: $0, recipients: $1).pack(content) }
            let armor =
                "-----BEGIN AGE ENCRYPTED FILE-----\nYWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IHNjcnlwdAoKLS0tIEFBQUEK\n-----END AGE ENCRYPTED FILE-----\n"
            return files + [Array(armor.utf8)]
        },
        words: ["\n-> X25519 ", "\n-> scrypt ", "\n--- ", "\n\n", "\r\n", "=", String(repeating: "A", count: 43), String(repeating: "A", count: 64)],
        check: { (input) throws(Finding) in
            guard Unpacking.isEncrypted(head: Array(input.prefix(Unpacking.headBytes))) else { return }
            let found = try? Unpacking(identities: identities).unpack(input, bytesMax: 1 << 20)
            try require(found == nil || found == content, "a changed file is decrypted to another content")
        })

    /// The files of identities and recipients.
    static let ageKeys = FuzzTarget(
        name: "ageKeys",
        seeds: {
            let texts = [
                "# created: today\n# public key: \(identities[0].recipient)\n\(secret)\n", "\u{FEFF}# ours\r\n\r\n\(identities[0].recipient)\r\n",
            ]
            return texts.map { Array($0.utf8) } + [[0xFF, 0xFE] + secret.utf8.flatMap { [$0, 0] }]
        },
        words: ["age1", "AGE-SECRET-KEY-1", "AGE-PLUGIN-", "ssh-rsa ", "Public key: ", "#", "\r", "\"", "\u{A0}"],
        check: { (input) throws(Finding) in
            var (messages, recipients) = ("", [AgeRecipient]())
            do throws(ArchiveError) { recipients = try AgeRecipient.parse(input, source: "f") } catch { messages += error.description }
            for recipient in recipients.prefix(2) {
                let copy = try? AgeRecipient.parse(Array(recipient.description.utf8), source: "f")
                try require(copy == [recipient], "written and read, a recipient is another")
            }
            do throws(ArchiveError) { _ = try AgeIdentity.parse(input, source: "f") } catch { messages += error.description }
            try require(!messages.uppercased().contains(secret.suffix(58)), "a message shows the private key")
            try require(messages.utf8.allSatisfy { $0 >= 0x20 }, "a message has a control character")
        })

    /// A compressed backup, and any content of one.
    static let zstd = FuzzTarget(
        name: "zstd",
        seeds: {
            let frames = [content, [], [1]].map { try! Packing(compresses: true, recipients: []).pack($0) }
            return frames + [[0x50, 0x2A, 0x4D, 0x18, 1, 0, 0, 0, 7] + frames[0] + frames[2]]
        },
        check: { (input) throws(Finding) in
            let unpacking = Unpacking(identities: [])
            let found = try? unpacking.unpack(input, bytesMax: 1 << 20)
            try require((found?.count ?? 0) <= 1 << 20, "more is unpacked than the limit")
            try require(Unpacking.isPacked(head: Array(input.prefix(Unpacking.headBytes))) || found == input, "a plain file is changed")
            guard !Unpacking.isEncrypted(head: Array(input.prefix(Unpacking.headBytes))) else { return }
            let copy = try? unpacking.unpack(Packing(compresses: true, recipients: []).pack(input), bytesMax: input.count)
            try require(copy == input, "compressed and decompressed, the bytes are others")
        })
}
