import Synchronization

/// Ends the open connections of those whose CA this process trusts no longer (`TLSSettings.checksOpenConnections`). Any thread may use it.
///
/// A connection is checked before its next read or write, so none of its bytes pass after `replace` has returned.
package enum TrustedAuthorities {
    private static let changes: Atomic<Int> = .init(0)
    private static let encoded: Mutex<[[UInt8]]> = .init([])

    @inline(__always) static var version: Int { changes.load(ordering: .acquiring) }

    package static func replace(withFile path: String) throws(TLSError) {
        let authorities: [[UInt8]] = try CertificateFile(path).authorities().map(\.encoded)
        encoded.withLock { $0 = authorities }
        changes.add(1, ordering: .releasing)
    }

    static func haveSigned(_ certificate: Certificate) -> Bool {
        encoded.withLock { $0 }.compactMap { try? Certificate(encoded: $0) }.contains(where: certificate.isSigned)
    }
}
