// OpenSSL, and its macros and variadic functions in a form that Swift sees.
#pragma once
#if !__has_include(<openssl/bio.h>)
#error "openssl/bio.h is missing. On Debian or Ubuntu, run: apt-get install libssl-dev"
#endif
#include <openssl/bio.h>
#include <openssl/cast.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/sha.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

static const uint64_t COPENSSL_OP_NO_RENEGOTIATION = SSL_OP_NO_RENEGOTIATION;
static const uint64_t COPENSSL_OP_NO_COMPRESSION = SSL_OP_NO_COMPRESSION;
static const uint64_t COPENSSL_OP_CIPHER_SERVER_PREFERENCE = SSL_OP_CIPHER_SERVER_PREFERENCE;
static const uint64_t COPENSSL_OP_PRIORITIZE_CHACHA = SSL_OP_PRIORITIZE_CHACHA;

static const int COPENSSL_ASCII = MBSTRING_ASC;

/// 1 when both bounds are known to the library; 0 stands for its own bound.
static inline int copenssl_set_versions(SSL_CTX *context, int lowest, int highest) {
    return SSL_CTX_set_min_proto_version(context, lowest) == 1 && SSL_CTX_set_max_proto_version(context, highest) == 1;
}

static inline void copenssl_set_mode(SSL_CTX *context, long mode) { SSL_CTX_set_mode(context, mode); }

static inline void copenssl_set_read_ahead(SSL_CTX *context) { SSL_CTX_set_read_ahead(context, 1); }

static inline void copenssl_set_session_cache_mode(SSL_CTX *context, long mode) { SSL_CTX_set_session_cache_mode(context, mode); }

static inline int copenssl_add_chain_certificate(SSL_CTX *context, X509 *certificate) {
    return SSL_CTX_add1_chain_cert(context, certificate) == 1;
}

static inline int copenssl_set_server_name(SSL *session, const char *name) { return SSL_set_tlsext_host_name(session, name) == 1; }

static inline int copenssl_certificate_count(const STACK_OF(X509) *certificates) { return sk_X509_num(certificates); }

static inline X509 *copenssl_certificate(const STACK_OF(X509) *certificates, int position) {
    return sk_X509_value(certificates, position);
}

static inline void copenssl_set_certificate_bytes_max(SSL_CTX *context, long count) { SSL_CTX_set_max_cert_list(context, count); }

/// NULL unless the bytes are exactly one certificate in DER. Like the two functions after it, it leaves no error behind.
static inline X509 *copenssl_decode_certificate(const unsigned char *bytes, long count) {
    const unsigned char *position = bytes;
    X509 *certificate = d2i_X509(NULL, &position, count);
    ERR_clear_error();
    if (position == bytes + count) return certificate;
    X509_free(certificate);
    return NULL;
}

static inline EVP_PKEY *copenssl_decode_private_key(const unsigned char *bytes, long count) {
    EVP_PKEY *key = d2i_AutoPrivateKey(NULL, &bytes, count);
    ERR_clear_error();
    return key;
}

static inline X509_CRL *copenssl_decode_revocation_list(const unsigned char *bytes, long count) {
    X509_CRL *list = d2i_X509_CRL(NULL, &bytes, count);
    ERR_clear_error();
    return list;
}

typedef int (*copenssl_security_check)(const SSL *, const SSL_CTX *, int, int, int, void *, void *);

static inline int copenssl_check_all_but_certificates(
    const SSL *session, const SSL_CTX *context, int operation, int bits, int kind, void *subject, void *usual) {
    if ((operation & SSL_SECOP_OTHER_TYPE) == SSL_SECOP_OTHER_CERT) return 1;
    return ((copenssl_security_check)usual)(session, context, operation, bits, kind, subject, NULL);
}

/// The security level goes on to count for versions, ciphers and the signatures of the handshake.
static inline void copenssl_exempt_certificates_from_security_level(SSL_CTX *context) {
    SSL_CTX_set0_security_ex_data(context, (void *)SSL_CTX_get_security_callback(context));
    SSL_CTX_set_security_callback(context, copenssl_check_all_but_certificates);
}

/// With TLS 1.2, OpenSSL neither uses nor accepts a server's ECDSA certificate whose key usage lacks digitalSignature, and has no option
/// for that. It reads the key usage once for each object and remembers it. So it is shown that bit for this one reading; the certificate
/// is the same afterwards. To be called before anything else looks at the object's extensions.
static inline void copenssl_ignore_key_usage(X509 *certificate) {
    static const unsigned char digital_signature[] = {V_ASN1_BIT_STRING, 2, 7, 0x80};
    int position = X509_get_ext_by_NID(certificate, NID_key_usage, -1);
    if (position < 0) return;
    ASN1_OCTET_STRING *value = X509_EXTENSION_get_data(X509_get_ext(certificate, position));
    ASN1_OCTET_STRING original = *value;
    value->data = (unsigned char *)digital_signature;
    value->length = sizeof digital_signature;
    X509_get_key_usage(certificate);
    *value = original;
    ERR_clear_error();
}

/// The contents of a BIO in memory, which keeps them.
static inline long copenssl_memory(BIO *bio, char **bytes) { return BIO_get_mem_data(bio, bytes); }

static inline EVP_PKEY *copenssl_make_curve_key(const char *curve) { return EVP_PKEY_Q_keygen(NULL, NULL, "EC", curve); }

/// Adds an extension, described as in OpenSSL's configuration files, to a certificate that `issuer` will sign.
static inline int copenssl_add_extension(X509 *certificate, X509 *issuer, int kind, const char *value) {
    X509V3_CTX context;
    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    X509_EXTENSION *made = X509V3_EXT_conf_nid(NULL, &context, kind, value);
    int isAdded = made && X509_add_ext(certificate, made, -1) == 1;
    X509_EXTENSION_free(made);
    return isAdded;
}

/// CAST5 in CFB mode with a key of 16 bytes and an IV of zeros. OpenSSL 3 has this cipher only in these deprecated functions and in its legacy
/// provider, which a static executable cannot load. 0 if OpenSSL is built without it.
static inline int copenssl_decrypt_cast5(const unsigned char *key, const unsigned char *input, unsigned char *output, long count) {
#if defined(OPENSSL_NO_CAST) || defined(OPENSSL_NO_DEPRECATED_3_0)
    return 0;
#else
#pragma clang diagnostic push
#pragma clang diagnostic ignored "-Wdeprecated-declarations"
    CAST_KEY schedule;
    unsigned char iv[CAST_BLOCK] = {0};
    int position = 0;
    CAST_set_key(&schedule, CAST_KEY_LENGTH, key);
    CAST_cfb64_encrypt(input, output, count, &schedule, iv, &position, CAST_DECRYPT);
    return 1;
#pragma clang diagnostic pop
#endif
}
