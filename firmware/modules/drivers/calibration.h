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

// Splits the variable <PREFIX><READING> for a JSON key into `found`, where a missing number is NaN. The
// variable is appended to `out`, where the caller drops it.
NOINLINE static void find(const char *prefix, Text key) {
    const uint32_t start = out_length;
    put(prefix);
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
}

// Applies CALIBRATION_<READING>, which is "OFFSET,FROM1,FROM2,TO1,TO2,NAME,UNIT". Without it, the result is
// NaN.
static inline double calibrate(Text key, double value) {
    find("CALIBRATION_", key);
    const double offset = found.numbers[0], *from = found.numbers + 1, *to = found.numbers + 3;
    return offset + to[0] + (value - from[0]) * (to[1] - to[0]) / (from[1] - from[0]);
}

// The failure if a measured value is not between the two numbers of VALID_<READING>, or 0.
NOINLINE static const char *check_valid_ranges(void) {
    out_length = 0;
    put_readings();
    for (Text rest = {out, out_length}; rest.length;) {
        Text text = cut(&rest, ',');
        find("VALID_", cut(&text, ':'));
        const double value = real_of(text);
        if ((value - found.numbers[0]) * (value - found.numbers[1]) > 0)
            return "a reading is outside its valid range: check the sensor and its wires";
    }
    return 0;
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

// Writes the additional reading that a member of the description has, if any. Returns whether it has one.
NOINLINE static int put_additional(const char *before, Text member) {
    const uint32_t scratch = out_length;
    find("CALIBRATION_", cut(&member, ':'));
    const uint32_t scratch_end = out_length;
    if (found.name.length) {
        put_key(before, found.name);
        put("\"");
        put_text(found.unit);
        put("\"");
    }
    drop(scratch, scratch_end);
    return found.name.length;
}

// Adds the additional readings to the description, which starts with "readings". It repeats them as "levels",
// so that Home Assistant does not take litres in a tank for a meter's total.
static void put_calibrated_description(void) {
    const uint32_t start = out_length;
    put_description();
    const uint32_t end = out_length;
    Text rest = {out + start, end - start};
    put_text(cut(&rest, '{'));
    put("{");
    Text readings = cut(&rest, '}');
    for (Text members = readings; members.length;) {
        const Text member = cut(&members, ',');
        put_text(member);
        put_additional(",\"", member);
        put(members.length ? "," : "");
    }
    put("}");
    for (const char *before = ",\"levels\":{\""; readings.length;) {
        if (put_additional(before, cut(&readings, ',')))
            before = ",\"";
        put(readings.length || before[2] ? "" : "}");
    }
    put_text(rest);
    drop(start, end);
}

#endif
