#include "../../testing.hpp"

#include "kube32/generated/limits.hpp"
#include "kube32/json/value.hpp"

#include <algorithm>
#include <random>
#include <vector>

using namespace kube32;

namespace {

Value parsed(std::string_view text) {
    Value value;
    REQUIRE(!Value::parse(text, value));
    return value;
}

} // namespace

TEST_CASE("value: arguments keep their type and order, packed or not") {
    static constexpr Text<0> fixed{"fixed"};
    const std::string owned = "owned";
    const std::string_view view = std::string_view("viewed").substr(0, 4);
    const Value list = make_json("[1]");
    const Arg passed_on(view);
    const int64_t wide = -5'000'000'000;
    CHECK(cat("c", owned, view, fixed, list, passed_on, wide, true) ==
          "cownedviewfixed[1]view-5000000000true");
    CHECK(cat(-1, 2U, 3, 4, 5, 6, 7, 8, view) == "-12345678view");
    CHECK(say(Text<3>{"\3 \1 \2"}, 4'000'000'000U, view, passed_on) == "view 4000000000 view");
    CHECK(make_json("[$,$,$,$,?]", nullptr, Value(list), view, passed_on, false).dump() ==
          R"([null,[1],"view","view"])");
}

TEST_CASE("a Value keeps integers, escapes and the order of members") {
    Value value = parsed(R"( {"b": 9007199254740993, "a\n": "\u00e9\"\\", "c": 1, "c": [null, {}]} )");
    CHECK(value["b"].integer() == 9007199254740993);
    CHECK(cat(value["a\n"]) == "é\"\\");
    CHECK(value.at("c.missing.deeper").is_null());
    value.set("d", -5);
    CHECK(value.dump() == R"({"b":9007199254740993,"a\n":"é\"\\","c":[null,{}],"d":-5})");
    CHECK(value.dump_size() == value.dump().size());
    CHECK(value.dump_sorted().starts_with(R"({"a\n")"));
    CHECK(Value("\xFF").dump() == "\"\xEF\xBF\xBD\"");
}

TEST_CASE("a Value can be read in any order") {
    const std::string text = R"({"a":"\"}\\","b":{"c":["\\\"]"]},"d\n":"","e":-1,"f":"\n"})";
    const std::pair<std::string_view, std::string_view> members[] = {
        {"a", "\"}\\"}, {"b", R"({"c":["\\\"]"]})"}, {"d\n", ""}, {"e", "-1"}, {"f", "\n"}, {"g", ""}};
    for (const auto &first : members) {
        for (const auto &second : members) {
            Value value = parsed(text);
            CHECK(cat(value[first.first]) == first.second);
            CHECK(Value(value).size() == 5);
            CHECK(cat(value[second.first]) == second.second);
            CHECK(value.has(second.first) == (second.first != "g"));
            value.set("h", 1);
            CHECK(value.dump() == text.substr(0, text.size() - 1) + R"(,"h":1})");
        }
    }
}

TEST_CASE("copies and members of a Value are independent of it") {
    Value original = parsed(R"({"a":{"b":[1,2]},"c":"x"})");
    original.edit_at("a.b").push(3);
    Value copy = original;
    const Value taken = original.take("a");
    original = Value();
    copy.edit_at("a.b").remove(copy.at("a.b").item(0));
    copy = std::move(copy.edit("a"));
    copy.set("self", copy);
    CHECK(taken.dump() == R"({"b":[1,2,3]})");
    CHECK(copy.dump() == R"({"b":[2,3],"self":{"b":[2,3]}})");
}

TEST_CASE("Values are equal by content") {
    CHECK(parsed(R"({"a":1.0,"b":null})").equals(make_json("{b:null,$:$,c:?}", "a", 1, "")));
    CHECK(!parsed(R"({"a":null})").equals(parsed(R"({"b":null})")));
    CHECK(!parsed("[1,2]").equals(parsed("[2,1]")));
    CHECK(!parsed("10").equals(1));
    CHECK(!parsed("1").equals("1"));
}

TEST_CASE("a Value has a limited depth") {
    const std::string deepest =
        std::string(limits::api_json_depth, '[') + std::string(limits::api_json_depth, ']');
    Value value = parsed(deepest);
    CHECK(cat(Value::parse("[" + deepest + "]", value).text()) ==
          "nested too deeply: the limit is 32 levels");
    CHECK(value.dump() == deepest);
}

TEST_CASE("large objects and arrays behave as a list does under random edits") {
    std::minstd_rand random(1);
    std::vector<std::string> model;
    Value object = Value::object(), array = Value::array();
    for (int step = 0; step < 20000; step++) {
        // The size swings around the threshold of the index, and through several sizes of its table.
        const std::string key = cat("k", uint32_t(random() % 300));
        const auto at = std::ranges::find(model, key);
        const bool is_there = at != model.end();
        REQUIRE(object.has(key) == is_there);
        if (random() % 100 < (step / 2500 % 2 == 0 ? 15 : 97)) {
            REQUIRE(object.erase(key) == is_there);
            array.remove(key);
            std::erase(model, key);
        } else if (!is_there) {
            object.set(key, key);
            array.push(key);
            model.push_back(key);
        }
        if (step % 701 == 0) {
            object.sort();
            array.sort();
            std::ranges::sort(model);
        } else if (step % 457 == 0) {
            object = step % 2 == 0 ? parsed(object.dump()) : Value(object);
            array.insert(0, "first");
            array.erase_item(0);
        } else if (step % 50 == 0) {
            Value expected;
            for (const std::string &name : model) {
                REQUIRE(object[name] == name);
                expected = Value(cat(expected, expected ? "," : "", name));
            }
            REQUIRE(join(object, ",") == expected.str());
            REQUIRE(join(array, ",") == expected.str());
            REQUIRE(bool(object) == !model.empty());
        }
    }
}

TEST_CASE("sorting is stable") {
    Value items = parsed(R"([[2,"a"],[1,"b"],[2,"c"],[1,"d"],[0,"e"]])");
    items.sort([](const Member &a, const Member &b) { return a.item(0).integer() < b.item(0).integer(); });
    CHECK(items.dump() == R"([[0,"e"],[1,"b"],[1,"d"],[2,"a"],[2,"c"]])");
}
