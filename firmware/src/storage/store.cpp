// Writes and reads of the object store.
#include "kube32/storage/store.hpp"

#include "kube32/formats/utf8.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/resource_table.inc"

namespace kube32 {

namespace {

// So many may be given out between a look at what is reserved and the last use of it.
constexpr uint64_t revisions_left = 500;

Error refused(ErrorKind kind, std::string_view key, std::string_view message) {
    std::string text(key);
    text += ": ";
    text += message;
    return Error(kind, std::move(text));
}

Error refused(std::string_view key, Error error) {
    // That there is no memory must be said without any.
    if (error.kind() == ErrorKind::memory) {
        return error;
    }
    return refused(error.kind(), key, error.text());
}

Error no_memory() {
    return Error::of(ErrorKind::memory, text::store::memory);
}

// A key as a line for people shows it.
std::string quoted(std::string_view key) {
    static constexpr char digits[] = "0123456789abcdef";
    std::string text("b'");
    for (const char c : key) {
        if (c >= 0x20 && c < 0x7F && c != '\\' && c != '\'') {
            text.push_back(c);
        } else {
            text += "\\x";
            text.push_back(digits[uint8_t(c) >> 4]);
            text.push_back(digits[uint8_t(c) & 15]);
        }
    }
    return text + "'";
}

} // namespace

Store::Store(Journal *journal, uint64_t first_revision)
    : journal_(journal), revision_(journal == nullptr ? first_revision : journal->first_revision()),
      ring_(limits::watch_ring_events, limits::watch_ring_bytes, revision_) {
    if (journal_ != nullptr) {
        journal_->rescue_with(this);
        load();
    }
}

// Takes over what the journal had at boot; what is no object is left out, with a line.
void Store::load() {
    // Buffers that were freed after each entry is made would leave a gap of their size beside every entry.
    std::string text;
    Json json;
    while (std::optional<LogWrite> write = journal_->next_recovered()) {
        text = *write->value;
        write->value.reset();
        const bool good = is_utf8(write->key) && !Json::parse(text, json);
        const uint32_t metadata = good ? json.member(0, "metadata") : Json::none;
        if (metadata == Json::none || json.type(metadata) != Json::Type::object) {
            journal_->add_fault("the record of " + quoted(write->key) + " is not a valid object");
            continue;
        }
        EntryPtr entry = Entry::make(write->key, json, write->revision);
        if (entry == nullptr) {
            is_partial_ = true;
            journal_->add_fault(filled(text::store::partial));
            return;
        }
        tree_.set(write->key, std::move(entry));
    }
}

Error Store::check_version(std::string_view key, std::optional<uint64_t> expected,
                           const Entry *current) const {
    if (!expected) {
        return {};
    }
    if (*expected == 0) {
        return current == nullptr ? Error()
                                  : refused(ErrorKind::conflict, key,
                                            filled(text::store::exists, {Field(current->revision)}));
    }
    if (current == nullptr) {
        return refused(ErrorKind::conflict, key, filled(text::store::not_found));
    }
    return current->revision == *expected
               ? Error()
               : refused(ErrorKind::conflict, key,
                         filled(text::store::conflict, {Field(*expected), Field(current->revision)}));
}

// Whether a write may begin that takes `bytes` in one piece. What only watches that resume need goes first.
Error Store::admit(memory::Work work, size_t bytes) {
    if (is_partial_) {
        return Error::of(ErrorKind::memory, text::store::partial).with_cause(ErrorCause::partial_store);
    }
    if (memory::has_room(memory::Work::grows, bytes)) {
        return {};
    }
    // Also where less would do: new states find room in the gaps that old ones leave, and the heap stays in
    // one piece.
    forget_history();
    return memory::has_room(work, bytes) ? Error() : no_memory();
}

bool Store::forget_history() {
    const Guard guard(mutex_);
    const bool had_any = !ring_.is_empty();
    ring_.clear();
    return had_any;
}

Result<EntryPtr> Store::put_extended(std::string_view key, std::string_view json,
                                     std::optional<uint64_t> expected_version, bool agent) {
    const memory::Work work = get(key) == nullptr ? memory::Work::grows : memory::Work::keeps;
    if (Error error = admit(work, json.size())) {
        return error;
    }
    if (Error error = ensure_revisions(key)) {
        return error;
    }
    EntryPtr entry;
    bool held = false;
    {
        Draft made;
        Error no_draft = draft(key, json, made);
        if (no_draft.kind() == ErrorKind::memory && forget_history()) {
            no_draft = draft(key, json, made);
        }
        const Guard guard(mutex_);
        const EntryPtr current = get(key);
        if (Error error = check_version(key, expected_version, current.get())) {
            return error;
        }
        if (no_draft) {
            return no_draft;
        }
        Result<EntryPtr> written = replace(made, current, agent);
        if (!written) {
            return written;
        }
        entry = std::move(*written);
        held = deliveries_.holds();
    }
    return settle(std::move(entry), held);
}

// Reads an object and writes it as it will be kept, probably with the right revision.
Error Store::draft(std::string_view key, std::string_view json, Draft &into) const {
    const auto no_json = [key](std::string_view cause) {
        return refused(ErrorKind::argument, key, filled(text::store::not_json, {Field(cause)}));
    };
    if (Error error = Json::parse(json, into.json)) {
        return error.kind() == ErrorKind::argument ? no_json(error.text()) : std::move(error);
    }
    if (into.json.type(0) != Json::Type::object) {
        return no_json("it is not an object");
    }
    const uint32_t metadata = into.json.member(0, "metadata");
    if (!into.json.is_empty(metadata) && into.json.type(metadata) != Json::Type::object) {
        return no_json("metadata is not an object");
    }
    into.entry = Entry::make(key, into.json, revision() + 1);
    return into.entry == nullptr ? no_memory() : Error();
}

// Under the lock: puts a draft in the place of `current` unless it says the same.
Result<EntryPtr> Store::replace(Draft &draft, const EntryPtr &current, bool agent) {
    const uint64_t next = revision_ + 1;
    EntryPtr entry = std::move(draft.entry);
    if (entry->revision != next) {
        entry = Entry::restamped(std::move(entry), next);
        if (entry == nullptr) {
            return no_memory();
        }
    }
    if (current != nullptr && Entry::same_content(*current, *entry)) {
        return current;
    }
    const std::string_view key = entry->key;
    const size_t size = entry->value.size();
    if (size > limits::store_value_bytes) {
        return refused(ErrorKind::argument, key,
                       filled(text::store::too_large, {Field(size), Field(limits::store_value_bytes)}));
    }
    Json before;
    if (current != nullptr && journal_ != nullptr && looks_before(key, agent)) {
        if (Error error = Json::parse(current->value, before)) {
            return refused(key, std::move(error));
        }
    }
    Persist persist = Persist::never;
    if (Error error =
            check_room(key, current == nullptr ? nullptr : &before, draft.json, size, agent, persist)) {
        return error;
    }
    tree_.set(key, entry);
    changed({current == nullptr ? Change::Type::added : Change::Type::modified, entry, current, next},
            persist);
    return entry;
}

// Under the lock: whether the journal takes the write, and its class.
Error Store::check_room(std::string_view key, const Json *before, const Json &after, size_t size, bool agent,
                        Persist &persist) {
    if (journal_ == nullptr) {
        return {};
    }
    if (Error error = journal_->check_open()) {
        return refused(key, std::move(error));
    }
    persist = classify(key, before, &after, agent);
    if (persist == Persist::never) {
        return {};
    }
    const bool leaving = !after.is_empty(after.member(0, "metadata", "deletionTimestamp"));
    // Without these a move would stop half-way, with its pod frozen.
    const bool step = agent && before != nullptr &&
                      (persist == Persist::durable || key.starts_with(K32_NAME_CHECKPOINTS_PREFIX));
    Error error = journal_->check(key, size, before == nullptr, agent, leaving || step);
    return error ? refused(key, std::move(error)) : Error();
}

Result<EntryPtr> Store::remove(std::string_view key, std::optional<uint64_t> expected_version, bool agent) {
    if (Error error = admit(memory::Work::keeps, 0)) {
        return error;
    }
    if (Error error = ensure_revisions(key)) {
        return error;
    }
    EntryPtr entry;
    bool held = false;
    {
        const Guard guard(mutex_);
        const EntryPtr current = get(key);
        if (current == nullptr) {
            return refused(ErrorKind::conflict, key, filled(text::store::not_found));
        }
        if (Error error = check_version(key, expected_version, current.get())) {
            return error;
        }
        Result<EntryPtr> taken = take_out(key, current, agent);
        if (!taken) {
            return taken;
        }
        entry = std::move(*taken);
        held = deliveries_.holds();
    }
    return settle(std::move(entry), held);
}

// Under the lock: takes `current` out.
Result<EntryPtr> Store::take_out(std::string_view key, const EntryPtr &current, bool agent) {
    if (journal_ != nullptr) {
        if (Error error = journal_->check_open()) {
            return refused(key, std::move(error));
        }
    }
    const uint64_t next = revision_ + 1;
    EntryPtr entry = Entry::restamped(current, next);
    if (entry == nullptr && forget_history()) {
        entry = Entry::restamped(current, next);
    }
    if (entry == nullptr) {
        return no_memory();
    }
    tree_.take(key);
    // What was there does not matter for a deletion's class.
    const Json before;
    changed({Change::Type::deleted, entry, current, next}, classify(key, &before, nullptr, agent));
    return entry;
}

// Under the lock: takes the change's revision, and queues it for the journal and for subscribers.
void Store::changed(Change change, Persist persist) {
    revision_ = change.revision;
    if (journal_ != nullptr) {
        journal_->note(change, persist);
    }
    deliveries_.add(std::move(change), journal_ != nullptr && persist == Persist::durable);
}

// Waits for a block of revisions where the journal did not get to reserve one in time.
Error Store::ensure_revisions(std::string_view key) {
    if (journal_ == nullptr || revision() + revisions_left < journal_->reserved()) {
        return {};
    }
    Error error = journal_->reserve_now();
    return error ? refused(key, std::move(error)) : Error();
}

// After a write has released the lock: its commit, if it was `held`, then the subscribers.
Result<EntryPtr> Store::settle(EntryPtr entry, bool held) {
    if (!held) {
        deliver(0);
        return entry;
    }
    if (Error error = journal_->commit(entry->revision)) {
        withdraw();
        return refused(entry->key, std::move(error));
    }
    deliver(journal_->durable_upto());
    return entry;
}

// The journal has failed: what is not durable, which nobody has seen, is as it was before.
void Store::withdraw() {
    const Guard guard(mutex_);
    for (const Change &change : deliveries_.withdraw(journal_->durable_upto())) {
        if (change.old == nullptr) {
            tree_.take(change.entry->key);
        } else {
            tree_.set(change.entry->key, change.old);
        }
    }
}

std::optional<LogWrite> Store::rescue(uint32_t key_hash) {
    for (const EntryPtr &entry : scan("")) {
        if (k32l::hash_of(entry->key) == key_hash) {
            return LogWrite{std::string(entry->key), std::string(entry->value), entry->revision};
        }
    }
    return std::nullopt;
}

} // namespace kube32
