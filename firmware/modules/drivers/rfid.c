// The UID of an ISO 14443-A tag, through an MFRC522 or a compatible reader on I2C, such as the M5Stack
// RFID 2. Registers: NXP's data sheet. It publishes each change.
#define NO_CALIBRATION
#include "driver.h"

enum { COMMAND = 0x01, COM_IRQ = 0x04, ERROR = 0x06, FIFO_DATA = 0x09, FIFO_LEVEL = 0x0A };
enum { BIT_FRAMING = 0x0D, MODE = 0x11, TX_MODE = 0x12, TX_CONTROL = 0x14, TX_ASK = 0x15 };
enum { T_MODE = 0x2A, T_PRESCALER = 0x2B, T_RELOAD_LOW = 0x2D };
enum { IDLE = 0x00, TRANSCEIVE = 0x0C, SOFT_RESET = 0x0F };
enum { RX_IRQ = 0x20, TIMER_IRQ = 0x01, FRAME_ERRORS = 0x1B, FLUSH = 0x80, START_SEND = 0x80, TX_CRC = 0x80 };
enum { WUPA = 0x52, HLTA = 0x50, FIRST_SELECT = 0x93, LAST_SELECT = 0x97, UID_INCOMPLETE = 0x04 };
// A tag at the edge of the field misses some polls.
enum { POLLS_UNTIL_ABSENT = 3 };
// The timer's 5 ms take 50 reads at 400 kHz.
enum { MOST_READS = 100, RESET_MS = 50 };

static const char silent[] = "the reader does not answer";
static uint32_t bus, address, polls_left, is_refused;
// In hex: the last tag, and the one that is being read.
static char tag[21], found[21];
// The FIFO's address, and the frame to send. An answer lands behind its first two bytes, where SELECT needs
// it.
static uint8_t frame[8] = {FIFO_DATA};
static uint8_t *const answer = frame + 3;

static void put_readings(void) {
    put(tag[0] ? "\"tag\":\"" : "\"tag\":null");
    put(tag);
    put(tag[0] ? "\",\"present\":" : ",\"present\":");
    put(polls_left ? "true" : "false");
}

// After a failure, the rest of the poll leaves the bus alone.
NOINLINE static void transfer(const uint8_t *data, uint32_t length, uint8_t *into, uint32_t count) {
    if (!failure && (esp32_i2c_write(bus, address, data, length) < 0 ||
                     (count && esp32_i2c_read(bus, address, into, count) < 0)))
        failure = silent;
}

NOINLINE static void store(uint8_t target, uint8_t value) {
    uint8_t pair[] = {target, value};
    transfer(pair, 2, 0, 0);
}

NOINLINE static uint8_t load(uint8_t source) {
    uint8_t value = 0;
    transfer(&source, 1, &value, 1);
    return value;
}

static void set_up(void) {
    // A timer of 200 times 25 us that starts after each frame, 100% ASK, the CRC of type A, and the antenna.
    static const uint8_t settings[][2] = {{T_MODE, 0x80}, {T_PRESCALER, 0xA9}, {T_RELOAD_LOW, 200},
                                          {TX_ASK, 0x40}, {MODE, 0x3D},        {TX_CONTROL, 0x83}};
    failure = 0;
    store(COMMAND, SOFT_RESET);
    esp32_delay_ms(RESET_MS);
    for (uint32_t i = 0; i < sizeof settings / 2; i++)
        store(settings[i][0], settings[i][1]);
}

// Sends `length` bytes, of which a single one has 7 bits. Whether `expected` bytes came back.
NOINLINE static int exchange(uint8_t code, uint8_t second, uint32_t length, uint8_t crc, uint32_t expected) {
    frame[1] = code;
    frame[2] = second;
    store(COMMAND, IDLE);
    store(COM_IRQ, 0x7F);
    store(FIFO_LEVEL, FLUSH);
    store(TX_MODE, crc);
    transfer(frame, 1 + length, 0, 0);
    store(COMMAND, TRANSCEIVE);
    store(BIT_FRAMING, length == 1 ? START_SEND | 7 : START_SEND);
    uint8_t events = 0;
    for (uint32_t reads = 0; !failure && !((events = load(COM_IRQ)) & (RX_IRQ | TIMER_IRQ)); reads++)
        if (reads == MOST_READS)
            failure = silent; // it has lost its settings, or it is another part
    store(BIT_FRAMING, 0);
    if (!(events & RX_IRQ) || load(ERROR) & FRAME_ERRORS || load(FIFO_LEVEL) != expected)
        return 0;
    transfer(frame, 1, answer, expected);
    return !failure;
}

// Each cascade level gives four bytes and their XOR. On all levels but the last, the first is a marker.
static int read_tag(void) {
    char *digit = found;
    if (!exchange(WUPA, 0, 1, 0, 2))
        return 0;
    for (uint32_t select = FIRST_SELECT; select <= LAST_SELECT; select += 2) {
        if (!exchange(select, 0x20, 2, 0, 5) || (answer[0] ^ answer[1] ^ answer[2] ^ answer[3]) != answer[4])
            return 0;
        uint32_t part = 0;
        for (uint32_t i = 0; i < 4; i++)
            part = part << 8 | answer[i];
        if (!exchange(select, 0x70, 7, TX_CRC, 3))
            return 0;
        int is_complete = !(answer[0] & UID_INCOMPLETE);
        for (int shift = is_complete ? 28 : 20; shift >= 0; shift -= 4)
            *digit++ = "0123456789abcdef"[part >> shift & 15];
        if (is_complete) {
            *digit = 0;
            exchange(HLTA, 0, 2, TX_CRC, 0); // only a halted tag answers the next WUPA
            return 1;
        }
    }
    return 0;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    bus = number_setting("I2C_BUS", 0, 1);
    address = number_setting("I2C_ADDR", 0x28, 0x77);
    return is_misconfigured;
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    (void)argument;
    const char *before = failure;
    int has_changed = 0;
    if (failure)
        set_up();
    if (read_tag()) {
        has_changed = !polls_left;
        polls_left = POLLS_UNTIL_ABSENT;
        for (uint32_t i = 0; i == 0 || found[i - 1]; i++) {
            has_changed |= tag[i] != found[i];
            tag[i] = found[i];
        }
    } else if (polls_left) {
        polls_left = failure ? 0 : polls_left - 1;
        has_changed = !polls_left;
    }
    read_at_ms = k32_unix_time_ms();
    if (has_changed || failure != before || is_refused)
        is_refused = publish();
    return 0;
}
