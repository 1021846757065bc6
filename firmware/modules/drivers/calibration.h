// Applies spec.calibration to the text of the readings, so that a driver needs no code for it. driver.h
// includes this file, unless the driver defines NO_CALIBRATION.
#ifndef CALIBRATION_H
#define CALIBRATION_H

// The fields of the variable that was read last. They are static, because the stack is small.
COMMON static struct {
    double numbers[5];
    Text name, unit; // empty unless the result is an additional reading
} found;

// Removes a range from `out`.
NOINLINE static void drop(uint32_t start, uint32_t end) {
    Text after = {out + end, out_length - end};
    out_length = start;
    put_text(after);
}

// Reads CALIBRATION_<READING>, which is "OFFSET,FROM1,FROM2,TO1,TO2,NAME,UNIT", for a JSON key. The variable
// is appended to `out`, where the caller drops it. Without one, the result is NaN.
NOINLINE static double calibrate(Text key, double value) {
    const uint32_t start = out_length;
    put("CALIBRATION_");
    put_text((Text){key.at + 1, key.length - 2});
    for (char *letter = out + start; letter < out + out_length; letter++)
        *letter -= *letter >= 'a' ? 'a' - 'A' : 0;
    out[out_length < sizeof out ? out_length : start] = 0;
    const uint32_t length = variable(out + start, out + out_length, sizeof out - out_length);
    Text rest = {out + out_length, length};
    out_length += length;
    for (uint32_t i = 0; i < 5; i++)
        found.numbers[i] = real_of(cut(&rest, ','));
    found.name = cut(&rest, ',');
    found.unit = rest;
    const double offset = found.numbers[0], *from = found.numbers + 1, *to = found.numbers + 3;
    return offset + to[0] + (value - from[0]) * (to[1] - to[0]) / (from[1] - from[0]);
}

NOINLINE static void put_key(const char *before, Text name) {
    put(before);
    put_text(name);
    put("\":");
}

static void put_calibrated_readings(void) {
    const uint32_t start = out_length;
    put_readings();
    const uint32_t end = out_length;
    for (Text rest = {out + start, end - start}; rest.length;) {
        const Text member = cut(&rest, ',');
        Text value = member, key = cut(&value, ':');
        const uint32_t scratch = out_length;
        const double result = calibrate(key, real_of(value));
        const uint32_t scratch_end = out_length, is_number = result == result;
        put_text(is_number && !found.name.length ? key : member);
        if (is_number) {
            const int is_percentage = found.name.length ? text_is((Text){found.unit.at, 1}, "%")
                                                        : text_is((Text){value.at - 6, 4}, "_pct");
            const double most = is_percentage ? 100 : 1e12, least = is_percentage ? 0 : -most;
            if (found.name.length)
                put_key(",\"", found.name);
            else
                put(":");
            put_thousandths("", thousandths(result < least ? least : result > most ? most : result));
        }
        put(rest.length ? "," : "");
        drop(scratch, scratch_end);
    }
    drop(start, end);
}

// Adds the additional readings to the description, which starts with "readings".
static void put_calibrated_description(void) {
    const uint32_t start = out_length;
    put_description();
    const uint32_t end = out_length;
    Text rest = {out + start, end - start};
    put_text(cut(&rest, '{'));
    put("{");
    for (Text members = cut(&rest, '}'); members.length;) {
        Text member = cut(&members, ',');
        put_text(member);
        const uint32_t scratch = out_length;
        calibrate(cut(&member, ':'), 0);
        const uint32_t scratch_end = out_length;
        if (found.name.length) {
            put_key(",\"", found.name);
            put("\"");
            put_text(found.unit);
            put("\"");
        }
        put(members.length ? "," : "");
        drop(scratch, scratch_end);
    }
    put("}");
    put_text(rest);
    drop(start, end);
}

#endif
