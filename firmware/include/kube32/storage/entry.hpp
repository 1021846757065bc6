// What the store keeps for an object, and what it tells of a change.
#pragma once

#include "kube32/json/json.hpp"
#include "kube32/json/shared_text.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

namespace kube32 {

class EntryPtr;

// One state of one object: its JSON bytes with metadata.resourceVersion in them, which are sent as they are.
// It is one piece of memory, with the texts behind it.
class Entry : public SharedText {
  public:
    // The state that a checked object gets as `revision`: compact, with that as its resourceVersion. Nothing
    // when memory is short.
    static EntryPtr make(std::string_view key, const Json &object, uint64_t revision);
    // The same state as another revision; nothing when memory is short. What nobody else uses is not copied.
    static EntryPtr restamped(EntryPtr state, uint64_t revision);

    // Whether two states differ in their resourceVersion only. Where memory is short they count as different.
    static bool same_content(const Entry &before, const Entry &after);

    const std::string_view key;
    const std::string_view value;
    uint64_t revision;

  private:
    friend class EntryPtr;
    class Place;

    Entry(std::string_view its_key, std::string_view its_value, uint64_t its_revision, size_t version_at)
        : key(its_key), value(its_value), revision(its_revision), version_at_(uint32_t(version_at)) {}
    // What stands before the digits of the resourceVersion, and what behind them.
    std::string_view head() const { return value.substr(0, version_at_); }
    std::string_view tail() const;

    const uint32_t version_at_;
};

// States are shared by the tree, the ring and whoever reads them, and are never changed. The last user frees
// a state.
class EntryPtr {
  public:
    EntryPtr() = default;
    EntryPtr(std::nullptr_t) {}
    explicit EntryPtr(const Entry *entry) : entry_(entry) { take(); }
    EntryPtr(const EntryPtr &other) : entry_(other.entry_) { take(); }
    EntryPtr(EntryPtr &&other) noexcept : entry_(std::exchange(other.entry_, nullptr)) {}
    EntryPtr &operator=(EntryPtr other) noexcept {
        std::swap(entry_, other.entry_);
        return *this;
    }
    ~EntryPtr() { give_back(); }

    const Entry *get() const { return entry_; }
    const Entry &operator*() const { return *entry_; }
    const Entry *operator->() const { return entry_; }
    friend bool operator==(const EntryPtr &a, const EntryPtr &b) { return a.entry_ == b.entry_; }
    friend bool operator==(const EntryPtr &a, std::nullptr_t) { return a.entry_ == nullptr; }

  private:
    void take() const {
        if (entry_ != nullptr) {
            entry_->users.fetch_add(1, std::memory_order_relaxed);
        }
    }
    void give_back() const;

    const Entry *entry_ = nullptr;
};

// One write. `old` is the state before, nullptr for an ADDED one; the entry of a DELETED one is the last
// state with the deletion's revision as its resourceVersion.
struct Change {
    enum class Type : uint8_t { added, modified, deleted };
    Type type = Type::added;
    EntryPtr entry = nullptr;
    EntryPtr old = nullptr;
    uint64_t revision = 0;

    // What it keeps in memory beside the store: the states that are no longer there.
    size_t bytes() const {
        return (old == nullptr ? 0 : old->value.size()) + (type == Type::deleted ? entry->value.size() : 0);
    }
};

} // namespace kube32
