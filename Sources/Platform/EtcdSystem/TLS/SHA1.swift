import CEtcdOpenSSL
import EtcdBase

/// Only for protocols that prescribe it, and where nothing depends on its strength.
package enum SHA1 {
    package static func digest(_ bytes: [UInt8]) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: 20)
        let result = unsafe bytes.withUnsafeBytes { bytes in
            unsafe digest.withUnsafeMutableBufferPointer { unsafe EVP_Digest(bytes.baseAddress, bytes.count, $0.baseAddress, nil, EVP_sha1(), nil) }
        }
        precondition(result == 1, "SHA-1 needs nothing that could fail")
        return digest
    }
}
