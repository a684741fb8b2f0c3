import CEtcdOpenSSL

/// The public-key operations, done by OpenSSL. Numbers have the highest byte first. No function leaves an error in OpenSSL's queue of the thread.
enum PGPKeyMath {
    /// The DER form of a key with OpenPGP's n and e, and d, p, q and u. As u is the inverse of p modulo q, the primes change places.
    static func rsaKey(publics: [[UInt8]], secrets: [[UInt8]]) throws(OpenPGPError) -> [UInt8] {
        let (d, p, q, u) = (secrets[0], secrets[1], secrets[2], secrets[3])
        let exponents = [q, p].compactMap { prime in
            unsafe calculate([d, prime]) { result, numbers, context in
                unsafe BN_sub_word(numbers[1], 1) == 1 && BN_div(nil, result, numbers[0], numbers[1], context) == 1
            }
        }
        guard exponents.count == 2 else { throw .damagedKeyring }
        let numbers: [[UInt8]] = [[]] + publics + [d, q, p] + exponents + [u]
        return der(tag: 0x30, numbers.flatMap { der(tag: 0x02, $0.first ?? 0x80 >= 0x80 ? [0] + $0 : $0) })
    }

    private static func der(tag: UInt8, _ content: [UInt8]) -> [UInt8] {
        let length = [16, 8, 0].map { UInt8(truncatingIfNeeded: content.count >> $0) }.drop { $0 == 0 }
        guard content.count >= 0x80 else { return [tag, UInt8(content.count)] + content }
        return [tag, 0x80 | UInt8(length.count)] + Array(length) + content
    }

    /// With the padding of PKCS #1 v1.5, which is OpenSSL's default.
    static func decryptRSA(_ ciphertext: [UInt8], key der: [UInt8]) -> [UInt8]? {
        let key: OpaquePointer? = unsafe copenssl_decode_private_key(der, der.count)
        defer {
            unsafe EVP_PKEY_free(key)
            ERR_clear_error()
        }
        guard unsafe key != nil, let context = unsafe EVP_PKEY_CTX_new(key, nil) else { return nil }
        defer { unsafe EVP_PKEY_CTX_free(context) }
        var count: Int = unsafe Int(EVP_PKEY_get_size(key))
        var output: [UInt8] = [UInt8](repeating: 0, count: count)
        let isDone: Bool = unsafe EVP_PKEY_decrypt_init(context) == 1 && EVP_PKEY_decrypt(context, &output, &count, ciphertext, ciphertext.count) == 1
        return isDone ? Array(output.prefix(count)) : nil
    }

    /// The message is second / first^exponent modulo the prime, with the same padding as for RSA.
    static func decryptElGamal(_ first: [UInt8], _ second: [UInt8], prime: [UInt8], exponent: [UInt8]) -> [UInt8]? {
        let padded = unsafe calculate([first, second, prime, exponent]) { result, numbers, context in
            unsafe BN_mod_exp_mont_consttime(result, numbers[0], numbers[3], numbers[2], context, nil) == 1
                && BN_mod_inverse(numbers[0], result, numbers[2], context) != nil
                && BN_mod_mul(result, numbers[0], numbers[1], numbers[2], context) == 1
        }
        guard let padded, padded.first == 2, let separator = padded.firstIndex(of: 0) else { return nil }
        return Array(padded[(separator + 1)...])
    }

    private static func calculate(
        _ operands: [[UInt8]], _ operation: (_ result: OpaquePointer, _ operands: [OpaquePointer], _ context: OpaquePointer) -> Bool
    ) -> [UInt8]? {
        let numbers = unsafe (operands + [[]]).compactMap { unsafe BN_bin2bn($0, Int32($0.count), nil) }
        defer {
            for index in unsafe numbers.indices { unsafe BN_clear_free(numbers[index]) }
            ERR_clear_error()
        }
        guard unsafe numbers.count > operands.count, let context = unsafe BN_CTX_new() else { return nil }
        defer { unsafe BN_CTX_free(context) }
        let result = unsafe numbers[operands.count]
        guard unsafe operation(result, numbers, context) else { return nil }
        var bytes = unsafe [UInt8](repeating: 0, count: Int(BN_num_bits(result) + 7) / 8)
        unsafe BN_bn2bin(result, &bytes)
        return bytes
    }
}
