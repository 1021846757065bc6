// Looks up module files, and deletes those that no object refers to.
#include "kube32/api/data/module_store.hpp"

#include "module_info.hpp"

#include "kube32/api/admission/modules.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_backup.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/platform/files.hpp"

namespace kube32::api {

namespace {

constexpr Kind module_users[] = {Kind::Module, Kind::Pod,    Kind::Deployment, Kind::DaemonSet,
                                 Kind::Job,    Kind::Device, Kind::Checkpoint};
constexpr size_t digest_digits = 64;
// `kubectl replace --force` deletes an object before it sends it again, with only the digest of its module.
constexpr size_t most_outliving = 8;

bool is_lower_hex(char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
}

// Removes text up to the end of the next digest, and returns the digest. Searching an object's text finds the
// references in templates, histories and quoted copies alike.
std::string_view next_digest(std::string_view &text) {
    while (text.size() >= digest_digits) {
        size_t start = digest_digits;
        while (start > 0 && is_lower_hex(text[start - 1])) {
            start--;
        }
        const std::string_view window(text.data(), digest_digits);
        text.remove_prefix(start == 0 ? digest_digits : start);
        if (start == 0) {
            return window;
        }
    }
    return {};
}

// A Checkpoint keeps its pod's program, but not its module, which may be large.
std::string_view next_reference(Kind kind, std::string_view &text) {
    if (kind == Kind::Device || kind == Kind::Checkpoint) {
        text.remove_prefix(std::min(text.find(names::program_reference_prefix), text.size()));
    }
    return next_digest(text);
}

} // namespace

bool is_module_digest(std::string_view text) {
    return text.size() == digest_digits && !next_digest(text).empty();
}

ModuleStore::ModuleStore(Cluster &cluster, std::string directory)
    : cluster_(cluster), directory_(std::move(directory)), due_(cluster.loop) {
    for (const Kind kind : module_users) {
        cluster.store.subscribe(std::string(resource_of(kind).prefix), *this);
    }
    due_.set();
    cluster.tasks.spawn(maintain());
}

ModuleStore::~ModuleStore() {
    cluster_.store.unsubscribe(*this);
}

std::string ModuleStore::path_of(std::string_view digest) const {
    return cat(directory_, "/", digest, ".wasm");
}

std::string ModuleStore::digest_of(std::string_view name) const {
    const Value module = cluster_.get(Kind::Module, name);
    const std::string_view digest = module.str("status.sha256");
    return std::string(is_module_digest(digest) ? digest : "");
}

bool ModuleStore::has(std::string_view digest) const {
    return is_module_digest(digest) && platform::exists(path_of(digest));
}

platform::KeptFile ModuleStore::open(std::string_view digest) const {
    return is_module_digest(digest) ? platform::KeptFile(path_of(digest)) : platform::KeptFile();
}

std::string ModuleStore::min_release(std::string_view digest) {
    Value status;
    std::string found;
    if (!min_releases_.has(digest) && !inspect_module(open(digest).content(), status, &found)) {
        min_releases_.set(digest, found);
    }
    return std::string(min_releases_[digest].str());
}

void ModuleStore::changed(const Change &change) {
    const bool is_deleted = change.type == Change::Type::deleted;
    const std::string_view now = change.entry->value;
    std::string_view rest = change.old == nullptr ? std::string_view() : change.old->value;
    for (std::string_view digest; !(digest = next_digest(rest)).empty();) {
        if (is_deleted || !contains(now, digest)) {
            due_.set();
        }
        if (is_deleted && (contains(now, cat(names::ann_wasm_base64, "\":\"sha256:", digest)) ||
                           contains(now, cat(names::program_reference_prefix, digest)))) {
            outliving_.remove(digest);
            outliving_.push(digest);
        }
    }
    while (outliving_.size() > most_outliving) {
        outliving_.erase_item(0);
    }
}

void ModuleStore::Hold::add_all() {
    for (const platform::FolderEntry &file : platform::folder_entries(store_.directory_)) {
        add(before_first(file.name, '.'));
    }
}

// A journal that was copied without the modules partition names files whose content is not there.
void ModuleStore::note_missing() {
    constexpr size_t longest_in_journal = 1024; // such a file also reads as empty when memory is short
    for (const platform::FolderEntry &file : platform::folder_entries(directory_)) {
        const std::string_view digest = before_first(file.name, '.');
        if (file.bytes > longest_in_journal && open(digest).content().empty()) {
            platform::remove_file(path_of(digest));
        }
    }
    for (const Value &module : cluster_.list(Kind::Module)) {
        const std::string_view digest = module.str("status.sha256");
        if (!digest.empty() && has(digest) == bool(module.at("status.dataGone"))) {
            const Value cause = has(digest) ? Value() : Value(say(text::backup::module_missing));
            (void)cluster_.patch_status(module, make_json("{dataGone:$}", cause));
        }
    }
}

async::Task<void> ModuleStore::maintain() {
    co_await cluster_.ready();
    migrate();
    note_missing();
    while (true) {
        co_await due_.wait();
        co_await cluster_.ready();
        due_.clear();
        collect();
    }
}

void ModuleStore::collect() {
    Value unused;
    for (const platform::FolderEntry &file : platform::folder_entries(directory_)) {
        const std::string_view digest = before_first(file.name, '.');
        if (!held_.contains(digest) && !outliving_.contains(digest)) {
            unused.push(digest);
        }
    }
    for (const Kind kind : module_users) {
        for (const EntryPtr &entry : cluster_.store.scan(resource_of(kind).prefix)) {
            std::string_view rest = entry->value;
            for (std::string_view digest; unused && !(digest = next_reference(kind, rest)).empty();) {
                unused.remove(digest);
            }
        }
    }
    for (const Value &digest : unused) {
        platform::remove_file(path_of(digest.str()));
        min_releases_.erase(digest);
    }
}

// Returns the bytes that a new file may have. Files are contiguous, so the modules of deleted objects are
// dropped well before the partition is full.
size_t ModuleStore::make_space(size_t bytes) {
    const size_t limit = size_t(limits::cluster_module_bytes);
    while (true) {
        size_t used = 0;
        for (const platform::FolderEntry &file : platform::folder_entries(directory_)) {
            used += size_t(file.bytes);
        }
        if (!outliving_ || used + bytes <= limit / 2) {
            return used < limit ? limit - used : 0;
        }
        outliving_ = Value();
        collect();
    }
}

} // namespace kube32::api
