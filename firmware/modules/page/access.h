// Checks the signatures of requests. Neither the password nor the session's key ever crosses the network.
//
// A login is signed with the password, and its response is a random salt. Every other request is signed with
// the key, which is the HMAC of that salt under the password. The salt is in the saved state, so browsers
// stay logged in through restarts, until the password changes.
#ifndef ACCESS_H
#define ACCESS_H

#include "content.h"
#include "hmac.h"

enum { SALT_CHARS = 32, UID_BYTES = 48 };

// This is the format of the saved state. The checksum only detects a change of the password.
static struct {
    char salt[SALT_CHARS];
    uint64_t checksum;
} session;
static int is_unsaved;

// The signature is the first line of the body. It covers the query and the rest of the body.
typedef struct {
    Text query, signature, rest;
} Signed;

// What checking a signature needs. It takes the end of `buffer`, which a request leaves free.
typedef struct {
    Hmac hmac;
    char secret[MAX_PASSWORD_BYTES + 1], mac[MAC_CHARS];
} Scratch;
enum { MAX_REQUEST_BYTES = sizeof buffer - sizeof(Scratch) };
#define scratch (*(Scratch *)(buffer + MAX_REQUEST_BYTES))

// When all of GUESS_BURST is available again. The limit is shared, because addresses can be forged.
static uint32_t guesses_restored_at_s;

// The time depends only on the length of `given`. An empty secret equals nothing.
static int equals_secret(Text given, const char *secret, uint32_t length) {
    if (!length)
        return 0;
    volatile uint32_t difference = given.length ^ length;
    for (uint32_t i = 0; i < given.length; i++)
        difference |= (uint8_t)(given.at[i] ^ secret[i % length]);
    return !difference;
}

// Returns its length, or 0 if it is missing or invalid.
static uint32_t read_password(char into[MAX_PASSWORD_BYTES + 1]) {
    const uint32_t length = variable(PASSWORD_VARIABLE, into, MAX_PASSWORD_BYTES + 1);
    return length >= MIN_PASSWORD_BYTES && length <= MAX_PASSWORD_BYTES ? length : 0;
}

// FNV-1a of the salt and the password.
static uint64_t checksum_of(const char *password, uint32_t length) {
    uint64_t sum = 0xCBF29CE484222325;
    for (uint32_t i = 0; i < SALT_CHARS + length; i++)
        sum = (sum ^ (uint8_t)(i < SALT_CHARS ? session.salt[i] : password[i - SALT_CHARS])) * 0x100000001B3;
    return sum;
}

static void save_session(void) {
    is_unsaved = k32_state_save(&session, sizeof session) < 0;
}

// Returns 0 if the page needs a password and has none.
static int start_access(void) {
    const uint32_t length = read_password(scratch.secret);
    k32_state_load(&session, sizeof session);
    if (*session.salt && session.checksum != checksum_of(scratch.secret, length)) {
        __builtin_memset(&session, 0, sizeof session);
        save_session();
    }
    return content.is_public || length;
}

static uint32_t seconds_until_next_guess(void) {
    const uint32_t allowed_s = now_s() + (GUESS_BURST - 1) * GUESS_INTERVAL_S;
    return guesses_restored_at_s > allowed_s ? guesses_restored_at_s - allowed_s : 0;
}

// The key is the start of `scratch.secret`.
static int is_signed_with_secret(const Signed *request, uint32_t length) {
    hmac_begin(&scratch.hmac, scratch.secret, length);
    hmac_add(&scratch.hmac, request->query.at, request->query.length);
    hmac_add(&scratch.hmac, "\n", 1);
    hmac_add(&scratch.hmac, request->rest.at, request->rest.length);
    hmac_end(&scratch.hmac, scratch.mac);
    return length && equals_secret(request->signature, scratch.mac, MAC_CHARS);
}

// The salt is drawn here and not at the start, because a chip's random numbers need its radio.
static int log_in(const Signed *request) {
    const uint32_t length = read_password(scratch.secret);
    if (!is_signed_with_secret(request, length)) {
        const uint32_t now = now_s();
        guesses_restored_at_s =
            (guesses_restored_at_s > now ? guesses_restored_at_s : now) + GUESS_INTERVAL_S;
        log_line("a login failed: wrong password");
        return 0;
    }
    if (!*session.salt) {
        for (uint32_t i = 0; i < SALT_CHARS; i++)
            session.salt[i] = 'a' + (k32_random() & 15);
        session.checksum = checksum_of(scratch.secret, length);
        save_session();
    }
    return 1;
}

static int is_signed_with_key(const Signed *request) {
    if (!*session.salt)
        return 0;
    hmac_begin(&scratch.hmac, scratch.secret, read_password(scratch.secret));
    hmac_add(&scratch.hmac, session.salt, SALT_CHARS);
    hmac_end(&scratch.hmac, scratch.secret);
    return is_signed_with_secret(request, MAC_CHARS);
}

// Whether the request has come through the API server's proxy, whose RBAC has admitted it, or from a pod of
// this namespace. A node adds X-Forwarded-For for every other client. The pod's UID names the receiver.
static int is_from_cluster(Text headers, Text uid) {
    while (headers.length) {
        Text line = cut(&headers, '\n');
        if (text_is(cut(&line, ':'), "X-Forwarded-For"))
            return 0;
    }
    return equals_secret(uid, scratch.secret, variable("POD_UID", scratch.secret, UID_BYTES));
}

#endif
