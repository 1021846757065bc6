#include "kube32/api/schema/protobuf.hpp"

#include "kube32/api/schema/bodies.hpp"
#include "kube32/api/schema/schemas.hpp"
#include "kube32/formats/base64.hpp"
#include "kube32/formats/times.hpp"
#include "kube32/formats/utf8.hpp"
#include "kube32/generated/messages_admission.hpp"

namespace kube32::api::protobuf {
namespace {

enum Wire : uint8_t { varint_wire = 0, fixed64_wire = 1, bytes_wire = 2, fixed32_wire = 5, absent = 8 };

// Go's zero time, the beginning of year 1.
constexpr int64_t unset_time_s = -62'135'596'800;
// Two bytes of a body can become a whole Value, so memory is checked after this many.
constexpr size_t values_per_check = 64;

// One field on the wire.
struct Record {
    uint64_t number = 0;
    uint64_t integer = 0;
    std::string_view bytes;
    Wire wire = absent;
};

// After the first failure, all further reads give zero values.
class Decoder {
  public:
    Failure run(std::string_view data, Value &into);

  private:
    void fail(Arg message);
    uint64_t varint(std::string_view &data);
    bool next(std::string_view &message, Record &into);
    Record last(const Record &message, uint32_t number);
    std::string_view bytes(const Record &record);
    std::string_view string(const Record &record);
    int64_t integer(const Record &record);

    void object(const Record &message, const Shape &shape, uint8_t embedded_in, Value &into);
    void value(const Record &record, SchemaType type, Value &into);
    void list_item(const Record &record, SchemaType item, Value &list);
    [[gnu::noinline]] void map_entry(const Record &entry, SchemaType item, Value &map);
    [[gnu::noinline]] Value scalar(const Record &record, Scalar type);
    Value time(const Record &record, bool has_micros);

    Failure error_;
    size_t values_ = 0;
};

void Decoder::fail(Arg message) {
    if (!error_) {
        error_ = bad_request(message);
    }
}

uint64_t Decoder::varint(std::string_view &data) {
    uint64_t result = 0;
    for (unsigned shift = 0; shift < 64; shift += 7) {
        if (data.empty()) {
            fail(text::admission::protobuf_end);
            return 0;
        }
        const auto byte = uint8_t(data.front());
        data.remove_prefix(1);
        result |= uint64_t(byte & 0x7F) << shift;
        if (byte < 0x80) {
            return result;
        }
    }
    fail(text::admission::protobuf_long);
    return 0;
}

bool Decoder::next(std::string_view &message, Record &into) {
    if (message.empty() || error_) {
        return false;
    }
    const uint64_t tag = varint(message);
    into = {tag >> 3, 0, {}, Wire(tag & 7)};
    uint64_t size = 0;
    if (into.wire == varint_wire) {
        into.integer = varint(message);
    } else if (into.wire == bytes_wire) {
        size = varint(message);
    } else if (into.wire == fixed64_wire || into.wire == fixed32_wire) {
        size = into.wire == fixed64_wire ? 8 : 4;
    } else {
        fail(say(text::admission::protobuf_wire, int(into.wire)));
    }
    if (size > message.size()) {
        fail(text::admission::protobuf_end);
    }
    into.bytes = message.substr(0, size_t(size));
    message.remove_prefix(into.bytes.size());
    return !error_;
}

Record Decoder::last(const Record &message, uint32_t number) {
    Record found, record;
    for (std::string_view rest = bytes(message); next(rest, record);) {
        if (record.number == number) {
            found = record;
        }
    }
    return found;
}

std::string_view Decoder::bytes(const Record &record) {
    if (record.wire == varint_wire) {
        fail(text::admission::protobuf_number);
    }
    return record.bytes;
}

std::string_view Decoder::string(const Record &record) {
    if (!is_utf8(bytes(record))) {
        fail(text::admission::protobuf_utf8);
    }
    return error_ || record.bytes.empty() ? "" : record.bytes;
}

int64_t Decoder::integer(const Record &record) {
    if (record.wire != varint_wire && record.wire != absent) {
        fail(text::admission::protobuf_bytes);
    }
    return int64_t(record.integer);
}

void Decoder::object(const Record &message, const Shape &shape, uint8_t embedded_in, Value &into) {
    Record record;
    for (std::string_view rest = bytes(message); next(rest, record);) {
        for (const SchemaField &field : shape.fields()) {
            if (!embedded_in && field.embedded_in && field.embedded_in == record.number) {
                object(record, shape, field.embedded_in, into);
                break;
            }
            if (field.number && field.number == record.number && field.embedded_in == embedded_in) {
                Value &member = into.edit(field.name());
                value(record, field.type, member);
                if (!member && !field.keeps_zero()) {
                    into.erase_member(member);
                }
                break;
            }
        }
    }
}

// Adds to a list or map, and replaces anything else.
void Decoder::value(const Record &record, SchemaType type, Value &into) {
    if (++values_ % values_per_check == 0 && !error_) {
        error_ = check_memory(values_ * sizeof(Member));
    }
    if (type.is_map()) {
        map_entry(record, type.item(), into);
    } else if (type.is_list()) {
        list_item(record, type.item(), into);
    } else if (const Shape *shape = type.shape()) {
        object(record, *shape, 0, into = Value::object());
    } else {
        into = scalar(record, type.scalar());
    }
}

void Decoder::list_item(const Record &record, SchemaType item, Value &list) {
    if (record.wire == varint_wire || !(item.is(Scalar::int32) || item.is(Scalar::int64))) {
        return value(record, item, list.push(nullptr));
    }
    for (std::string_view packed = record.bytes; !packed.empty() && !error_;) {
        value({0, varint(packed), {}, varint_wire}, item, list.push(nullptr));
    }
}

void Decoder::map_entry(const Record &entry, SchemaType item, Value &map) {
    const std::string_view key = string(last(entry, 1));
    if (key.size() > UINT16_MAX) { // the longest key of a Value
        return fail(say(text::admission::too_long, UINT16_MAX));
    }
    Value &member = map.set(key, Value::array());
    Record record = last(entry, 2);
    if (!item.is_list()) {
        return value(record, item, member);
    }
    // A list inside a map is wrapped in its own message.
    for (std::string_view rest = bytes(record); next(rest, record);) {
        if (record.number == 1) {
            value(record, item, member);
        }
    }
}

Value Decoder::scalar(const Record &record, Scalar type) {
    switch (type) {
    case Scalar::string:
        return Value(string(record));
    case Scalar::boolean:
        return Value(integer(record) != 0);
    case Scalar::int32:
    case Scalar::int64:
        return Value(integer(record));
    case Scalar::bytes:
        return Value(base64::encode(bytes(record)));
    case Scalar::quantity:
        return Value(string(last(record, 1)));
    case Scalar::time:
    case Scalar::microtime:
        return time(record, type == Scalar::microtime);
    case Scalar::int_or_string:
        return integer(last(record, 1)) ? Value(string(last(record, 3))) : Value(integer(last(record, 2)));
    case Scalar::number: // no served kind has one in protobuf
    case Scalar::any:
        break;
    }
    Value json;
    if (const std::string_view raw = bytes(last(record, 1)); !raw.empty() && !error_) {
        error_ = bodies::parse(raw, "application/json", json);
    }
    return json;
}

Value Decoder::time(const Record &record, bool has_micros) {
    const int64_t seconds = integer(last(record, 1));
    if (!fits_rfc3339(seconds)) {
        fail(text::admission::protobuf_time);
    }
    if (error_ || seconds == 0 || seconds == unset_time_s) {
        return {};
    }
    if (!has_micros) {
        return Value(rfc3339(seconds));
    }
    constexpr int64_t second_ns = 1'000'000'000;
    const int64_t nanos = (integer(last(record, 2)) % second_ns + second_ns) % second_ns;
    return Value(rfc3339_micro(seconds * 1'000'000 + nanos / 1000));
}

Failure Decoder::run(std::string_view data, Value &into) {
    if (!consume(data, {"k8s", 4})) {
        return bad_request(text::admission::protobuf_magic);
    }
    const Record envelope{0, 0, data, bytes_wire}, type_meta = last(envelope, 1);
    const std::string_view api_version = string(last(type_meta, 1)), kind = string(last(type_meta, 2));
    if (!bytes(last(envelope, 3)).empty()) {
        fail(text::admission::protobuf_encoding);
    }
    if (kind.empty()) {
        fail(text::admission::protobuf_no_kind);
    }
    K32_TRY(std::move(error_));
    const Shape *shape = find_shape(kind);
    if (!shape || !shape->has_protobuf) {
        return unsupported_media(say(text::admission::protobuf_kind, kind));
    }
    into = make_json("{kind:$,apiVersion:$}", kind, api_version);
    object(last(envelope, 2), *shape, 0, into);
    return std::move(error_);
}

} // namespace

Failure decode(std::string_view data, Value &into) {
    return Decoder().run(data, into);
}

} // namespace kube32::api::protobuf
