// JSON: what is taken, what is equal, how it is written, and copies with edits.
#include "testing.hpp"

#include "kube32/json/edits.hpp"

#include <vector>

using namespace kube32;
using kube32::tests::Random;

namespace {

using Path = std::vector<std::string_view>;

// The text with edits, or the error.
std::string edited(std::string_view text, std::vector<JsonEdit> edits) {
    Json json;
    const Error error = Json::parse(text, json);
    if (error) {
        return std::string(error.text());
    }
    std::string copy;
    StringSink sink(copy);
    JsonWriter writer(sink);
    copy_edited(json, edits, writer);
    for (const JsonEdit &edit : edits) {
        CHECK((edit.text.empty() || copy.compare(edit.at, edit.text.size(), edit.text) == 0));
    }
    return copy;
}

// The text with resourceVersion 7, or the error.
std::string stamped(std::string_view text) {
    static constexpr std::string_view path[] = {"metadata", "resourceVersion"};
    return edited(text, {{path, "\"7\""}});
}

bool same(std::string_view a, std::string_view b) {
    Json x;
    Json y;
    const Error first = Json::parse(a, x);
    const Error second = Json::parse(b, y);
    REQUIRE(!first);
    REQUIRE(!second);
    return Json::same(x, 0, y, 0);
}

} // namespace

TEST_CASE("the version goes where it stands, else to the end of the metadata, and the rest stays") {
    CHECK(stamped(R"({"metadata":{"resourceVersion":"1","name":"a"},"x":1})") ==
          R"({"metadata":{"resourceVersion":"7","name":"a"},"x":1})");
    CHECK(stamped(R"( { "metadata" : {"name" :"a"}, "x":[1 , 2.50]})") ==
          R"({"metadata":{"name":"a","resourceVersion":"7"},"x":[1,2.50]})");
    CHECK(stamped(R"({"x":{}})") == R"({"x":{},"metadata":{"resourceVersion":"7"}})");
    CHECK(stamped("{}") == R"({"metadata":{"resourceVersion":"7"}})");
    CHECK(stamped(R"({"metadata":null,"x":9223372036854775807})") ==
          R"({"metadata":{"resourceVersion":"7"},"x":9223372036854775807})");
    CHECK(stamped(R"({"metadata":{"resourceVersion":{"a":[1]}}})") ==
          R"({"metadata":{"resourceVersion":"7"}})");
}

TEST_CASE("only text that would be written the same way is copied whole") {
    const auto is_compact = [](std::string_view text) {
        Json json;
        REQUIRE(!Json::parse(text, json));
        return json.compact_text() == text;
    };
    CHECK(is_compact(R"({"a b":["\"\\\n/é",1.50,{}]})"));
    for (const char *text : {" 1", "1\n", "[1, 2]", R"("\/")", R"({"\u0061":1})", R"([{"a":1,"a":2}])"}) {
        CHECK(!is_compact(text));
    }
    CHECK(stamped(R"({"x":"\\","metadata":{"resourceVersion":"1\""}})") ==
          R"({"x":"\\","metadata":{"resourceVersion":"7"}})");
}

TEST_CASE("strings are written with as few escapes as JSON wants") {
    CHECK(stamped("{\"metadata\":{},\"a\":\"\\u00e9\\ud83d\\ude00\\/\\b\\u001F\\u0000\\\"\"}") ==
          "{\"metadata\":{\"resourceVersion\":\"7\"},\"a\":\"\u00e9\U0001F600/\\b\\u001f\\u0000\\\"\"}");
}

TEST_CASE("of members with one name the last counts, in the place of the first") {
    CHECK(stamped(R"({"a":1,"metadata":{"n":1,"m":0,"n":[2],"n":{"x":3}},"b":2,"a":{"c":1}})") ==
          R"({"a":{"c":1},"metadata":{"n":{"x":3},"m":0,"resourceVersion":"7"},"b":2})");
    CHECK(stamped(R"({"metadata":{"name":"a"},"metadata":{"name":"b"}})") ==
          R"({"metadata":{"name":"b","resourceVersion":"7"}})");
    CHECK(!same(R"({"a":1,"a":1})", R"({"a":1,"b":2})"));
}

TEST_CASE("values are the same in any order of members, and not across types") {
    CHECK(same(R"({"a":1,"b":[true,null,{"c":"x"}]})", R"({"b":[true,null,{"c":"\u0078"}],"a":1})"));
    CHECK(!same(R"({"a":1,"b":2})", R"({"a":1,"c":2})"));
    CHECK(!same(R"({"a":1})", R"({"a":1,"b":2})"));
    CHECK(!same("[1,2]", "[2,1]"));
    CHECK(!same("[1]", "[1,1]"));
    CHECK(!same("[[]]", "[{}]"));
    for (const std::string_view other : {"1", "true", "\"1\"", "1.0", "null", "[1]", "\"\"", "{}", "[]"}) {
        for (const std::string_view value :
             {"1", "true", "\"1\"", "1.0", "null", "[1]", "\"\"", "{}", "[]"}) {
            CHECK(same(value, other) == (value == other));
        }
    }
}

TEST_CASE("a string is what it says, however it is written") {
    Json json;
    REQUIRE(!Json::parse(R"({"m\u0065t\u0061":"a\tb\ud83d\ude00","b":"\\u0061","e":"\u0000","":1})", json));
    const uint32_t found = json.member(0, "meta");
    REQUIRE(found != Json::none);
    CHECK(json.text(found) == "a\tb\U0001F600");
    CHECK(!(json.text(found) == "a\tb"));
    CHECK(json.text(json.member(0, "b")) == "\\u0061");
    CHECK(json.text(json.member(0, "e")) == std::string_view("\0", 1));
    CHECK(!json.text(json.member(0, "e")).empty());
    CHECK(json.text(json.member(0, "")) == "1");
    std::string room;
    CHECK(json.text(found).text(room) == "a\tb\U0001F600");
}

TEST_CASE("many members with one name, and what was in them, leave only the last") {
    std::string text("{");
    std::string expected("{");
    for (int n = 0; n < 40; n++) {
        const std::string name = "\"m" + std::to_string(n % 25) + "\":";
        text += (n == 0 ? "" : ",") + name + "[{\"n\":" + std::to_string(n) + "},[]]";
    }
    for (int n = 0; n < 25; n++) {
        expected += (n == 0 ? "" : ",") + ("\"m" + std::to_string(n) + "\":[{\"n\":") +
                    std::to_string(n < 15 ? n + 25 : n) + "},[]]";
    }
    CHECK(edited(text + "}", {}) == expected + "}");
}

TEST_CASE("parts are replaced, added and left out, and the rest stays") {
    const Path uid = {"metadata", "uid"};
    const Path labels = {"metadata", "labels", "a.b/c"};
    const Path status = {"status"};
    const Path first = {"spec", "x", "y", "z"};
    const Path second = {"spec", "x", "y", "w"};
    CHECK(edited(R"({"metadata":{"uid":"1","labels":{"q":"r"}},"status":{"uid":"2"},"z":[{"uid":3}]})",
                 {{uid, "\"9\""}, {labels, "true"}, {status, ""}}) ==
          R"({"metadata":{"uid":"9","labels":{"q":"r","a.b/c":true}},"z":[{"uid":3}]})");
    CHECK(edited("{}", {{first, "1"}, {uid, "2"}, {second, "[3]"}, {status, ""}}) ==
          R"({"spec":{"x":{"y":{"z":1,"w":[3]}}},"metadata":{"uid":2}})");
    CHECK(edited(R"({"spec":{"x":[{"y":1}]},"metadata":null})", {{first, "1"}, {uid, "2"}}) ==
          R"({"spec":{"x":{"y":{"z":1}}},"metadata":{"uid":2}})");
    CHECK(edited(R"({"spec":{"x":{"y":{}}}})", {{first, "1"}, {second, ""}}) ==
          R"({"spec":{"x":{"y":{"z":1}}}})");
    CHECK(edited(R"({"status":1})", {{status, ""}}) == "{}");
    CHECK(edited("{}", {{second, ""}}) == "{}");
}

TEST_CASE("texts, numbers and times are written as Kubernetes writes them") {
    std::string text;
    StringSink sink(text);
    JsonWriter writer(sink);
    writer.begin_object();
    writer.name("a\"");
    writer.begin_array();
    writer.number(uint64_t(18446744073709551615u));
    writer.number(int64_t(-9223372036854775807 - 1));
    writer.boolean(false);
    writer.null();
    writer.end_array();
    writer.name("t");
    writer.begin_array();
    writer.time(0);
    writer.time(951826154);
    writer.micro_time(1767225599000001);
    writer.micro_time(-1);
    writer.end_array();
    writer.name("s");
    writer.string("\x1f\n\u00e9\x7f");
    writer.end_object();
    CHECK(text == "{\"a\\\"\":[18446744073709551615,-9223372036854775808,false,null],\"t\":["
                  "\"1970-01-01T00:00:00Z\",\"2000-02-29T12:09:14Z\",\"2025-12-31T23:59:59.000001Z\","
                  "\"1969-12-31T23:59:59.999999Z\"],\"s\":\"\\u001f\\n\u00e9\x7f\"}");
    CHECK(writer.size() == text.size());
}

TEST_CASE("what is no JSON is refused, with the byte") {
    for (const std::string_view text : {"",
                                        " ",
                                        "{",
                                        "}",
                                        "[1,]",
                                        "{\"a\":1,}",
                                        "{,}",
                                        "{\"a\" 1}",
                                        "{a:1}",
                                        "01",
                                        "-",
                                        "1.",
                                        "1e",
                                        ".5",
                                        "+1",
                                        "nul",
                                        "truex",
                                        "\"",
                                        "\"\\x\"",
                                        "\"\\u12\"",
                                        "\"\\ud800\"",
                                        "\"\\ud800\\u0041\"",
                                        "\"\\udc00\"",
                                        "\"\n\"",
                                        "\"\xC0\x80\"",
                                        "\"\xFF\"",
                                        "1 2",
                                        "[1}",
                                        "{\"a\":1]",
                                        "NaN"}) {
        CAPTURE(text);
        Json json;
        const Error error = Json::parse(text, json);
        CHECK(error.kind() == kube32::ErrorKind::argument);
        CHECK(error.text().substr(0, 21) == "invalid JSON at byte ");
    }
    const auto nested = [](size_t levels) { return std::string(levels, '[') + std::string(levels, ']'); };
    Json json;
    CHECK(!Json::parse(nested(254), json));
    CHECK(bool(Json::parse(nested(255), json)));
    CHECK(bool(Json::parse(std::string(1'000'000, '['), json)));
}

TEST_CASE(
    "nothing that is scanned is read beyond its end, and what is taken is written so that it is taken") {
    Random random(3);
    for (int n = 0; n < 20'000; n++) {
        const std::string text = random.word("{}[]\":,\\u01aent.-d8 \x01\xC3\xA9", 24, 14);
        Json json;
        if (!Json::parse(text, json) && json.type(0) == Json::Type::object) {
            const std::string written = stamped(text);
            CAPTURE(text);
            CHECK(stamped(written) == written);
        }
    }
}
