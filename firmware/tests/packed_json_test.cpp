// Packed JSON says what its text says.
#include "kube32/json/packed.hpp"
#include "kube32/platform/heap.hpp"

#include "testing.hpp"

#include <array>

using namespace kube32;

namespace {

std::string random_json(tests::Random &random, int depth) {
    // Words of the dictionary, strings that repeat, escapes, and lengths on both sides of one length byte.
    const std::array<std::string, 9> strings{"",
                                             "name",
                                             "true",
                                             "again",
                                             R"(a\"b\\)",
                                             R"(\u0061gain)",
                                             "ü",
                                             std::string(127, 'x'),
                                             std::string(300, 'y')};
    const auto any_string = [&] { return '"' + strings[random.below(strings.size())] + '"'; };
    const uint64_t kind = random.below(depth == 0 ? 2 : 4);
    if (kind == 0) {
        return std::array{"null", "true", "false", "0", "-12.5e3", "18446744073709551617"}[random.below(6)];
    }
    if (kind == 1) {
        return any_string();
    }
    std::string text(kind == 2 ? "[" : "{");
    for (uint64_t left = random.below(6); left > 0; left--) {
        text += kind == 2 ? " " : any_string() + ": ";
        text += random_json(random, depth - 1);
        text += left > 1 ? "," : "";
    }
    return text + (kind == 2 ? "]" : "}");
}

std::string written_again(const Json &json, uint32_t value) {
    std::string text;
    StringSink sink(text);
    JsonWriter writer(sink);
    copy_value(json, value, writer);
    return text;
}

void check_same(JsonView view, const Json &json, uint32_t value) {
    REQUIRE(view.json() == written_again(json, value));
    REQUIRE(bool(view) == (json.type(value) != Json::Type::null));
    if (view && !json.is_container(value)) {
        std::string text;
        json.text(value).append_to(text);
        REQUIRE(view.text("other") == text);
        REQUIRE(view.is(text));
    }
    uint32_t item = json.first(value);
    for (const JsonView each : view) {
        REQUIRE(item != Json::none);
        check_same(view.is_object() ? view[each.name()] : each, json, item);
        item = json.next(item);
    }
    REQUIRE(item == Json::none);
}

} // namespace

TEST_CASE("packed JSON has the values of its text") {
    tests::Random random(1);
    for (int round = 0; round < 500; round++) {
        const std::string text = random_json(random, 4);
        INFO(text);
        Json json;
        PackedJson packed;
        REQUIRE(!Json::parse(text, json));
        REQUIRE(!PackedJson::parse(text, packed));
        check_same(packed.root(), json, 0);
    }
}

TEST_CASE("what packed JSON lacks reads as nothing") {
    PackedJson packed;
    CHECK(PackedJson::parse("{", packed).kind() == ErrorKind::argument);
    CHECK(!packed.root());
    REQUIRE(!PackedJson::parse(R"({"a":[7,"8"],"b":null})", packed));
    const JsonView root = packed.root();
    CHECK(root["c"]["d"].json().empty());
    CHECK(root["b"].json() == "null");
    CHECK(root["b"].text("other") == "other");
    CHECK(!root["a"]["7"]);
    CHECK(root["a"].text("other") == "other");
    CHECK((*root["a"].begin()).number() == 7);
    CHECK((*++root["a"].begin()).number(-1) == -1);
    CHECK(!*root["c"].begin());
}

TEST_CASE("whichever allocation fails, JSON is packed whole or refused") {
    const std::string text = R"({"a":[[],[],[],[],[],[],[],[],[],[],[],[]],"b":{"again":"again"}})";
    for (uint64_t number = 1; number < 8; number++) {
        PackedJson packed;
        heap::fail_at(number);
        const Error error = PackedJson::parse(text, packed);
        heap::fail_at(0);
        CHECK((error ? error.kind() == ErrorKind::memory && !packed.root() : packed.root().json() == text));
    }
}
