import CEtcdOpenSSL
import EtcdBase
import Synchronization

/// The passphrases of this process's encrypted private keys: the lines of one file. Any thread may use it.
///
/// The file is read only when a key needs it, and again when no passphrase from before opens a key. So it may be a pipe.
package enum KeyPassphrase {
    package static let variable = "ETCD_KEY_PASSPHRASE_FILE"
    /// Each one that is tried costs a derivation of a key.
    private static let linesMax = 16

    private struct State {
        /// Empty: there is none.
        var path: String
        var lines: [[UInt8]] = []
    }

    private static let state = Mutex(State(path: environmentVariable(variable) ?? ""))

    /// In place of the file that the variable names. Empty: none.
    package static func use(file path: String) { state.withLock { if $0.path != path { $0 = State(path: path) } } }

    /// The one for new keys; nil without a file.
    package static func first() throws(TLSError) -> [UInt8]? {
        try state.withLock { state throws(TLSError) in
            guard !state.path.isEmpty else { return nil }
            if state.lines.isEmpty { state.lines = try read(state.path) }
            return readings(of: state.lines[0])[0]
        }
    }

    /// The first key that `open` makes with one of the passphrases. The error's text goes on after "the key is encrypted".
    static func key(_ open: ([UInt8]) -> OpenSSLObject?) throws(TLSError) -> OpenSSLObject {
        func attempt(_ lines: [[UInt8]]) -> OpenSSLObject? {
            for passphrase in lines.flatMap(readings) { if let key = open(passphrase) { return key } }
            return nil
        }
        let known = state.withLock { $0 }
        guard !known.path.isEmpty else {
            throw TLSError("write its passphrase into a file, and name that file in \(variable), or in key-passphrase-file of etcd's --config-file")
        }
        if let key = attempt(known.lines) { return key }
        if known.lines.isEmpty || (try? Files.kind(known.path)) != .other {
            let lines = try read(known.path)
            state.withLock { if $0.path == known.path { $0.lines = lines } }
            if lines != known.lines, let key = attempt(lines) { return key }
        }
        throw TLSError("no line of \(known.path) (\(variable)) opens it; correct the passphrase, or encrypt the key with AES if it has DES or RC2")
    }

    private static func read(_ path: String) throws(TLSError) -> [[UInt8]] {
        let bytes: [UInt8]
        do throws(FileError) { bytes = try Files.read(path, bytesMax: 1 << 16).array } catch { throw TLSError("\(variable): \(error)") }
        guard !bytes.contains(0) else { throw TLSError("\(path) (\(variable)) has NUL bytes, as UTF-16 has; save it as UTF-8 text") }
        let lines = bytes.split(separator: UInt8(ascii: "\n")).map(Array.init).filter { !readings(of: $0)[0].isEmpty }
        guard (1...linesMax).contains(lines.count) else {
            throw TLSError("\(path) (\(variable)) has \(lines.count) lines; write from 1 to \(linesMax) passphrases into it, one on each line")
        }
        return lines
    }

    /// The line without what an editor adds unseen, then without outer blanks, then as it is: `openssl -passout file:` takes it so.
    private static func readings(of line: [UInt8]) -> [[UInt8]] {
        var seen = line.withoutByteOrderMark[...]
        while seen.last == UInt8(ascii: "\r") { seen = seen.dropLast() }
        var bare = seen.drop { $0 == 0x20 || $0 == 0x09 }
        while bare.last == 0x20 || bare.last == 0x09 { bare = bare.dropLast() }
        var distinct: Set<[UInt8]> = []
        return [Array(seen), Array(bare), line].filter { distinct.insert($0).inserted }
    }
}

extension PEMSection {
    /// As PKCS #8 (RFC 5958 §3), or in OpenSSL's older way (RFC 1421 §4.6.1).
    package var isEncrypted: Bool { label.hasPrefix("ENCRYPTED") || headers.contains { $0.hasPrefix("DEK-Info") } }

    /// The key of an encrypted block, in DER. The error says what to do, and leaves it to the caller to name the key.
    package func decryptedKey() throws(TLSError) -> [UInt8] {
        OpenSSL.start()
        let key = try KeyPassphrase.key(open)
        guard let bio = unsafe OpenSSLObject(BIO_new(BIO_s_mem()), { unsafe BIO_free_all($0) }),
            unsafe i2d_PKCS8PrivateKey_bio(bio.pointer, key.pointer, nil, nil, 0, nil, nil) == 1
        else { throw TLSError("it cannot be used: \(OpenSSL.text(OpenSSL.takeError()))") }
        return withExtendedLifetime(key) { bio.contents }
    }

    /// OpenSSL gets the block written anew, since it is stricter about the text than `all(in:)`.
    private func open(with passphrase: [UInt8]) -> OpenSSLObject? {
        guard let bio = unsafe OpenSSLObject(BIO_new(BIO_s_mem()), { unsafe BIO_free_all($0) }) else { return nil }
        defer { withExtendedLifetime(bio) { ERR_clear_error() } }
        guard unsafe PEM_write_bio(bio.pointer, label, headers.map { $0 + "\n" }.joined(), contents, contents.count) > 0 else { return nil }
        var terminated = passphrase + [0]
        return unsafe OpenSSLObject(PEM_read_bio_PrivateKey(bio.pointer, nil, nil, &terminated), { unsafe EVP_PKEY_free($0) })
    }
}
