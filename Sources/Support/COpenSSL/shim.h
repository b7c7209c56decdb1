// The part of OpenSSL's libcrypto that `Cryptography` uses, with functions for what OpenSSL offers as macros only.

// SHA-256 by its own functions takes no look-up for each hash. OpenSSL 3 marks them deprecated and keeps them.
#define OPENSSL_SUPPRESS_DEPRECATED

#if !__has_include(<openssl/evp.h>)
#error "dmcheck needs OpenSSL's libcrypto. On Debian or Ubuntu: apt-get install libssl-dev"
#endif

#include <openssl/crypto.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <string.h>

/// A new key on the curve P-256; the caller owns it.
static inline EVP_PKEY *dmcheck_new_p256_key(void) { return EVP_EC_gen("P-256"); }

// `ASN1_STRING` and `ASN1_TIME` are opaque since OpenSSL 4, so Swift imports pointers to them as another type than before.
// These functions take and give plain pointers, which are the same with every version.

static inline const unsigned char *dmcheck_string_bytes(const void *string) { return ASN1_STRING_get0_data(string); }

static inline int dmcheck_string_length(const void *string) { return ASN1_STRING_length(string); }

/// A new string of this ASN.1 type, or NULL; the caller owns it.
static inline void *dmcheck_new_string(int type, const unsigned char *bytes, int count) {
    ASN1_STRING *string = ASN1_STRING_type_new(type);
    if (string && ASN1_STRING_set(string, bytes, count) == 1) return string;
    ASN1_STRING_free(string);
    return NULL;
}

/// The string of the first such part of the certificate's subject, or NULL.
static inline const void *dmcheck_subject_part(const X509 *certificate, int part) {
    const X509_NAME *subject = X509_get_subject_name(certificate);
    int position = X509_NAME_get_index_by_NID(subject, part, -1);
    return position < 0 ? NULL : X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, position));
}

static inline const void *dmcheck_valid_from(const X509 *certificate) { return X509_get0_notBefore(certificate); }

static inline const void *dmcheck_valid_until(const X509 *certificate) { return X509_get0_notAfter(certificate); }

/// Gives a time's distance from the start of 1970. Returns 1 on success.
static inline int dmcheck_time_since_1970(const void *time, int *days, int *seconds) {
    ASN1_TIME *epoch = ASN1_TIME_set(NULL, 0);
    int result = epoch && time ? ASN1_TIME_diff(days, seconds, epoch, time) : 0;
    ASN1_TIME_free(epoch);
    return result;
}
