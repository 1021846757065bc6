// The browser's HMAC, which web/signer.js calls. Browsers offer crypto.subtle only to https and to localhost.
#include "hmac.h"

// The key is followed by the message. The result replaces them.
extern char __heap_base[];

__attribute__((export_name("sign"))) void sign(uint32_t key_bytes, uint32_t message_bytes) {
    Hmac hmac;
    hmac_begin(&hmac, __heap_base, key_bytes);
    hmac_add(&hmac, __heap_base + key_bytes, message_bytes);
    hmac_end(&hmac, __heap_base);
}
