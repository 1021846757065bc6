// How states are made and compared.
#include "kube32/storage/entry.hpp"

#include "kube32/json/edits.hpp"

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <new>

namespace kube32 {

namespace {

// A resourceVersion as it is written.
class Digits {
  public:
    explicit Digits(uint64_t revision) {
        text_[0] = '"';
        const auto end = std::to_chars(text_ + 1, text_ + sizeof text_ - 1, revision);
        *end.ptr = '"';
        size_ = size_t(end.ptr - text_) - 1;
    }
    std::string_view plain() const { return {text_ + 1, size_}; }
    std::string_view quoted() const { return {text_, size_ + 2}; }

  private:
    char text_[22];
    size_t size_;
};

// The longest that a copy adds: ,"metadata":{"resourceVersion":"..."}
constexpr size_t most_added = 60;

// Whether the byte of a compact text at `place` belongs to the name of a member.
bool is_in_name(std::string_view text, size_t place) {
    bool quoted = false;
    size_t at = 0;
    for (; at < text.size() && (at < place || quoted); at++) {
        if (quoted && text[at] == '\\') {
            at++;
        } else if (text[at] == '"') {
            quoted = !quoted;
            if (!quoted && at >= place) {
                return text.substr(at + 1, 1) == ":";
            }
        }
    }
    return false;
}

} // namespace

// Memory for a state, until it is one.
class Entry::Place {
  public:
    Place(std::string_view key, size_t value_bytes)
        : key_bytes_(key.size()),
          block_(static_cast<char *>(std::malloc(sizeof(Entry) + key.size() + value_bytes))) {
        if (block_ != nullptr) {
            std::copy(key.begin(), key.end(), block_ + sizeof(Entry));
        }
    }
    ~Place() { std::free(block_); }
    Place(const Place &) = delete;
    Place &operator=(const Place &) = delete;

    char *value() { return block_ == nullptr ? nullptr : block_ + sizeof(Entry) + key_bytes_; }

    EntryPtr finish(size_t value_bytes, uint64_t revision, size_t version_at) {
        void *exact = std::realloc(block_, sizeof(Entry) + key_bytes_ + value_bytes);
        char *block = exact == nullptr ? block_ : static_cast<char *>(exact);
        block_ = nullptr;
        const std::string_view key(block + sizeof(Entry), key_bytes_);
        return EntryPtr(new (block) Entry(key, {key.data() + key.size(), value_bytes}, revision, version_at));
    }

  private:
    size_t key_bytes_;
    char *block_;
};

EntryPtr Entry::make(std::string_view key, const Json &object, uint64_t revision) {
    static constexpr std::string_view path[] = {"metadata", "resourceVersion"};
    const size_t most = object.size() + most_added;
    Place place(key, most);
    if (place.value() == nullptr) {
        return nullptr;
    }
    const Digits digits(revision);
    JsonEdit version{path, digits.quoted()};
    PlaceSink sink(place.value(), most);
    JsonWriter writer(sink);
    copy_edited(object, {&version, 1}, writer);
    return place.finish(sink.size(), revision, version.at + 1);
}

EntryPtr Entry::restamped(EntryPtr state, uint64_t revision) {
    const Digits digits(revision);
    const std::string_view head = state->head();
    const std::string_view tail = state->tail();
    const bool is_as_long = head.size() + digits.plain().size() + tail.size() == state->value.size();
    if (is_as_long && state->users == 1) {
        auto *only = const_cast<Entry *>(state.get());
        std::ranges::copy(digits.plain(), const_cast<char *>(head.data()) + head.size());
        only->revision = revision;
        return state;
    }
    Place place(state->key, head.size() + digits.plain().size() + tail.size());
    if (place.value() == nullptr) {
        return nullptr;
    }
    char *at = place.value();
    for (const std::string_view part : {head, digits.plain(), tail}) {
        at = std::ranges::copy(part, at).out;
    }
    return place.finish(size_t(at - place.value()), revision, head.size());
}

std::string_view Entry::tail() const {
    return value.substr(version_at_ + Digits(revision).plain().size());
}

bool Entry::same_content(const Entry &before, const Entry &after) {
    if (before.head().size() + before.tail().size() != after.head().size() + after.tail().size()) {
        return false;
    }
    const std::string_view head = before.head();
    const std::string_view tail = before.tail();
    const auto in_head = size_t(std::ranges::mismatch(head, after.head()).in1 - head.begin());
    size_t differs_at = in_head;
    if (in_head == head.size()) {
        const auto in_tail = size_t(std::ranges::mismatch(tail, after.tail()).in1 - tail.begin());
        if (in_tail == tail.size()) {
            return true;
        }
        differs_at = before.value.size() - tail.size() + in_tail;
    }
    // All before is the same and in the same order. So a value that differs settles it; only where names do
    // may the members stand in another order.
    if (!is_in_name(before.value, differs_at)) {
        return false;
    }
    Json a;
    Json b;
    const Error first = Json::parse(before.value, a);
    const Error second = Json::parse(after.value, b);
    return !first && !second && Json::same_content(a, b);
}

void EntryPtr::give_back() const {
    if (entry_ != nullptr && entry_->users.fetch_sub(1, std::memory_order_acq_rel) == 1) {
        entry_->~Entry();
        std::free(const_cast<Entry *>(entry_));
    }
}

} // namespace kube32
