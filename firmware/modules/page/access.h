// Exchanges the password for a random key, which every later request must have.
//
// The key is in the saved state, so browsers stay logged in through restarts, until the password changes.
#ifndef ACCESS_H
#define ACCESS_H

#include "content.h"

enum { KEY_CHARS = 32, UID_BYTES = 48 };

// This is the format of the saved state. The checksum only detects a change of the password.
static struct {
    char key[KEY_CHARS];
    uint64_t checksum;
} session;
static int is_unsaved;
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

// FNV-1a of the key and the password.
static uint64_t checksum_of(const char *password, uint32_t length) {
    uint64_t sum = 0xCBF29CE484222325;
    for (uint32_t i = 0; i < KEY_CHARS + length; i++)
        sum = (sum ^ (uint8_t)(i < KEY_CHARS ? session.key[i] : password[i - KEY_CHARS])) * 0x100000001B3;
    return sum;
}

static void save_session(void) {
    is_unsaved = k32_state_save(&session, sizeof session) < 0;
}

// Returns 0 if the page needs a password and has none.
static int start_access(void) {
    char password[MAX_PASSWORD_BYTES + 1];
    const uint32_t length = read_password(password);
    k32_state_load(&session, sizeof session);
    if (*session.key && session.checksum != checksum_of(password, length)) {
        __builtin_memset(&session, 0, sizeof session);
        save_session();
    }
    return content.is_public || length;
}

static uint32_t seconds_until_next_guess(void) {
    const uint32_t allowed_s = now_s() + (GUESS_BURST - 1) * GUESS_INTERVAL_S;
    return guesses_restored_at_s > allowed_s ? guesses_restored_at_s - allowed_s : 0;
}

// The key is drawn here and not at the start, because a chip's random numbers need its radio.
static int log_in(Text guess) {
    char password[MAX_PASSWORD_BYTES + 1];
    const uint32_t length = read_password(password);
    if (!equals_secret(guess, password, length)) {
        const uint32_t now = now_s();
        guesses_restored_at_s =
            (guesses_restored_at_s > now ? guesses_restored_at_s : now) + GUESS_INTERVAL_S;
        log_line("a login failed: wrong password");
        return 0;
    }
    if (!*session.key) {
        for (uint32_t i = 0; i < KEY_CHARS; i++)
            session.key[i] = 'a' + (k32_random() & 15);
        session.checksum = checksum_of(password, length);
        save_session();
    }
    return 1;
}

static int is_session_key(Text given) {
    return *session.key && equals_secret(given, session.key, KEY_CHARS);
}

// Only clients of the Kubernetes API know it.
static int is_pod_uid(Text given) {
    char uid[UID_BYTES];
    return equals_secret(given, uid, variable("POD_UID", uid, sizeof uid));
}

#endif
