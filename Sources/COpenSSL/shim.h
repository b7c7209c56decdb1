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
