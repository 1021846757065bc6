// What is asked of a JSON text.
#include "kube32/json/json.hpp"

#include "kube32/base/sort.hpp"

#include <algorithm>

namespace kube32 {

JsonString Json::name(uint32_t value) const {
    const Node &node = nodes_[value];
    const size_t bytes = node.name_low | node.name_middle << 8 | node.name_high << 16;
    return {text_.substr(node.name_at, bytes), node.is_name_escaped != 0};
}

JsonString Json::text(uint32_t value) const {
    if (value == none || type(value) == Type::null || is_container(value)) {
        return {};
    }
    const Node &node = nodes_[value];
    return {text_.substr(node.at, node.bytes), node.is_escaped != 0};
}

uint32_t Json::member(uint32_t object, const JsonString &name) const {
    if (object != none && type(object) == Type::object) {
        for (uint32_t at = first(object); at != none; at = next(at)) {
            if (this->name(at) == name) {
                return at;
            }
        }
    }
    return none;
}

bool Json::is_empty(uint32_t value) const {
    if (value == none) {
        return true;
    }
    switch (type(value)) {
    case Type::null:
        return true;
    case Type::boolean:
        return text(value) == "false";
    case Type::number: {
        const std::string_view whole = text(value).written();
        const std::string_view digits = whole.substr(0, whole.find_first_of("eE"));
        return digits.find_first_of("123456789") == std::string_view::npos;
    }
    case Type::string:
        return text(value).empty();
    default:
        return first(value) == none;
    }
}

// False when memory is short. Members of one name are in the order in which they stand.
bool Json::members_by_name(uint32_t object, Array<uint32_t> &into) const {
    size_t members = 0;
    for (uint32_t at = first(object); at != none; at = next(at)) {
        members++;
    }
    into.clear();
    if (!into.reserve(members)) {
        return false;
    }
    for (uint32_t at = first(object); at != none; at = next(at)) {
        if (!into.push(at)) {
            return false;
        }
    }
    heap_sort(into, [this](uint32_t a, uint32_t b) {
        const int order = name(a).compare(name(b));
        return order != 0 ? order < 0 : a < b;
    });
    return true;
}

// `ignored`: a value of `a` that is not compared.
bool Json::same(const Json &a, uint32_t x, const Json &b, uint32_t y, uint32_t ignored) {
    if (x == none || y == none) {
        return x == y;
    }
    struct Pair {
        uint32_t x;
        uint32_t y;
    };
    Array<Pair> containers;
    Array<uint32_t> left;
    Array<uint32_t> right;
    const auto differ = [&](uint32_t p, uint32_t q) {
        if (p == ignored) {
            return false;
        }
        if (a.type(p) != b.type(q)) {
            return true;
        }
        if (!a.is_container(p)) {
            return !(a.text(p) == b.text(q));
        }
        if (a.first(p) == none || b.first(q) == none) {
            return a.first(p) != b.first(q);
        }
        return !containers.push({p, q});
    };
    if (differ(x, y)) {
        return false;
    }
    while (!containers.empty()) {
        const Pair pair = containers.back();
        containers.pop();
        uint32_t p = a.first(pair.x);
        uint32_t q = b.first(pair.y);
        // Mostly in one order; members that are not are compared by name.
        const bool object = a.type(pair.x) == Type::object;
        while (p != none && q != none && (!object || a.name(p) == b.name(q))) {
            if (differ(p, q)) {
                return false;
            }
            p = a.next(p);
            q = b.next(q);
        }
        if (p == none || q == none) {
            if (p != q) {
                return false;
            }
            continue;
        }
        if (!a.members_by_name(pair.x, left) || !b.members_by_name(pair.y, right) ||
            left.size() != right.size()) {
            return false;
        }
        for (size_t i = 0; i < left.size(); i++) {
            if (!(a.name(left[i]) == b.name(right[i])) || differ(left[i], right[i])) {
                return false;
            }
        }
    }
    return true;
}

} // namespace kube32
