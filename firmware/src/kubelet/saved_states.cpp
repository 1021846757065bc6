// Each value has one file, named after a hash of the workload's path: the line "PATH UID GENERATION", then
// the value. PATH is NAMESPACE/PLURAL/NAME. kubelet/state/saved_states.py uses the same format.
#include "saved_states.hpp"

#include "registry.hpp"

#include "kube32/formats/sha256.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/system.hpp"

#include <algorithm>
#include <cstring>

namespace kube32::kubelet {

namespace {

constexpr size_t state_name_chars = 32;

// Users can write owner references, and these texts go into files and URLs.
bool is_plain_name(std::string_view text) {
    return !text.empty() && text[0] != '.' && text[0] != '-' &&
           text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") == std::string_view::npos;
}

// "PATH UID" of the pod's controller if that is a built-in kind. Otherwise of the pod, with "-" as its uid.
std::string workload_of(const client::Object &pod) {
    std::string text = pod.namespace_();
    for (const JsonView owner : pod["metadata"]["ownerReferences"]) {
        const std::string kind = owner["kind"].text();
        const std::string name = owner["name"].text();
        const std::string uid = owner["uid"].text();
        if (owner["controller"].is("true") && WordList("Deployment DaemonSet Job Device").has(kind) &&
            is_plain_name(name) && is_plain_name(uid)) {
            return text.append("/")
                .append(ascii_lower(kind))
                .append("s/")
                .append(name)
                .append(" ")
                .append(uid);
        }
    }
    return text.append("/pods/").append(pod.name()).append(" -");
}

// Returns the record's "PATH UID", or nothing if it is empty or damaged.
std::string parse_state(std::string_view rest, CarriedState &into) {
    const bool has_header = contains(rest, "\n");
    const std::string_view header = consume_until(rest, '\n');
    const std::string_view number = after_last(header, ' ');
    const int64_t generation = parse_integer(number).value_or(-1);
    if (!has_header || number == header || generation < 0 || generation > UINT32_MAX) {
        return {};
    }
    into.generation = uint32_t(generation);
    into.value = rest;
    return std::string(header.substr(0, header.size() - number.size() - 1));
}

std::string read_state(const platform::KeptFile &kept, CarriedState &into) {
    return parse_state(as_text(kept.content()), into);
}

std::string path_in(const std::string &file) {
    CarriedState ignored;
    return std::string(before_first(read_state(platform::KeptFile(file), ignored), ' '));
}

std::string path_of(const client::Object &pod) {
    return std::string(before_first(workload_of(pod), ' '));
}

// Removes the records of restored outputs from the end of a driver's state (modules/drivers/output_part.h).
void remove_levels(std::string &value) {
    const auto remove_record = [&value](size_t bytes) {
        const bool is_there =
            value.size() >= bytes && std::memcmp(&value[value.size() - bytes], "\0out", 4) == 0;
        value.resize(value.size() - (is_there ? bytes : 0));
        return is_there;
    };
    constexpr size_t main_record_bytes = 5, keyed_record_bytes = 9;
    remove_record(main_record_bytes);
    while (remove_record(keyed_record_bytes)) {
    }
}

// The generation that the Node reports for a workload's path, or 0.
uint32_t listed_generation(std::string_view listing, std::string_view path) {
    const std::string start = std::string(names::saved_state_prefix).append(path).append("/");
    const size_t at = listing.find(start);
    if (at == std::string_view::npos) {
        return 0;
    }
    return uint32_t(parse_integer(before_first(listing.substr(at + start.size()), '"')).value_or(0));
}

bool has_pod_of(const Registry &pods, std::string_view path) {
    return std::ranges::any_of(pods.all(),
                               [path](const PodPtr &pod) { return path_of(*pod->pod()) == path; });
}

std::string api_path_of(std::string_view path) {
    const std::string_view space = consume_until(path, '/');
    const std::string_view plural = consume_until(path, '/');
    const char *group = "apps/v1";
    group = plural == "pods" ? "v1" : group;
    group = plural == "jobs" ? "batch/v1" : group;
    group = plural == "devices" ? "kube32.io/v1" : group;
    return client::path_of(group, space, plural, path);
}

} // namespace

SavedStates::SavedStates(async::Loop &loop, std::string folder, async::Signal &on_listing)
    : loop_(loop), folder_(std::move(folder)), on_listing_(on_listing) {
    list();
}

std::string SavedStates::file_of(std::string_view path) const {
    Sha256 hash;
    hash.update(as_bytes(path));
    const std::optional<Digest> digest = hash.finish();
    return digest ? folder_ + "/" + hex(*digest).substr(0, state_name_chars) : std::string();
}

SavedStates::Timers &SavedStates::timers_of(std::string_view path) {
    const size_t hash = std::hash<std::string_view>()(path);
    const auto found = std::ranges::find(timers_, hash, &Timers::path_hash);
    return found != timers_.end() ? *found : timers_.emplace_back(Timers{hash});
}

uint32_t SavedStates::retry_wait_ms(const client::Object &pod) const {
    const size_t hash = std::hash<std::string_view>()(path_of(pod));
    const auto found = std::ranges::find(timers_, hash, &Timers::path_hash);
    const uint64_t now_ms = loop_.now_ms();
    return found == timers_.end() ? 0 : uint32_t(std::max(found->retried_by_ms, now_ms) - now_ms);
}

int32_t SavedStates::remove(std::string_view path) {
    const std::string file = file_of(path);
    timers_of(path).missing_until_ms = 0;
    platform::remove_file(file);
    list();
    return file.empty() || platform::exists(file) ? int32_t(abi::K32_ERR_IO) : 0;
}

bool SavedStates::remove_orphan() {
    for (const std::string &file : files()) {
        if (const std::string path = path_in(file); timers_of(path).missing_until_ms != 0) {
            remove(path);
            return true;
        }
    }
    return false;
}

int32_t SavedStates::load(const client::Object &pod, CarriedState &into) const {
    if (is_empty()) {
        return abi::K32_ERR_NOENT;
    }
    const std::string workload = workload_of(pod);
    const std::string_view path = before_first(workload, ' ');
    const std::string file = file_of(path);
    const platform::KeptFile kept(file);
    if (const std::string stored = read_state(kept, into); before_first(stored, ' ') == path) {
        // A recreated Device gets the value of the deleted one, but its outputs start as in any new Device.
        if (stored != workload && contains(path, "/devices/")) {
            remove_levels(into.value);
        }
        return 0;
    }
    into = {};
    // A file that reads as empty lacked memory. "Not found" would make the pod overwrite it.
    const bool has_failed = file.empty() || (kept.content().empty() && platform::exists(file));
    into.generation = has_failed ? listed_generation(listing_, path) : 0;
    return has_failed ? abi::K32_ERR_IO : abi::K32_ERR_NOENT;
}

int32_t SavedStates::save(const client::Object &pod, Bytes value, bool is_stopping) {
    CarriedState before;
    const int32_t found = load(pod, before);
    Timers &timers = timers_of(path_of(pod));
    timers.retried_by_ms = 0;
    if (found == 0 && before.value == as_text(value)) {
        return 0;
    }
    std::string().swap(before.value);
    constexpr auto ms_for = [](uint64_t bytes) { return bytes * 1000 / limits::state_bytes_per_s; };
    const uint64_t now_ms = loop_.now_ms();
    const uint64_t full_ms =
        std::max(timers.budget_full_ms, now_ms) + ms_for(value.size() + limits::state_overhead_bytes);
    constexpr uint64_t burst_ms = ms_for(limits::state_burst_bytes);
    if (full_ms - now_ms > burst_ms + (is_stopping ? ms_for(limits::state_stop_bytes) : 0)) {
        timers.retried_by_ms = full_ms - burst_ms + limits::state_retry_ms;
        return abi::K32_ERR_AGAIN;
    }
    timers.budget_full_ms = full_ms;
    const int32_t error = write(workload_of(pod), before.generation, value);
    if (found == abi::K32_ERR_NOENT) {
        list();
    }
    return error;
}

int32_t SavedStates::restore(const client::Object &pod, const CarriedState &state, std::string_view here) {
    CarriedState before;
    const int32_t found = load(pod, before);
    if (found != abi::K32_ERR_NOENT && state.node == here) {
        return 0; // the snapshot was taken here, so the file is at least as new
    }
    const uint32_t newest = std::max(state.generation, before.generation);
    const int32_t error =
        write(workload_of(pod), newest == UINT32_MAX ? newest : newest + 1, as_bytes(state.value));
    list();
    return error;
}

std::vector<std::string> SavedStates::files() const {
    std::vector<std::string> found;
    for (const platform::FolderEntry &entry : platform::folder_entries(folder_)) {
        if (entry.name.size() == state_name_chars) { // any other is a write that a power cut interrupted
            found.push_back(folder_ + "/" + entry.name);
        }
    }
    return found;
}

int32_t SavedStates::put(std::string_view record) {
    CarriedState state;
    const std::string workload = parse_state(record, state);
    std::string_view rest = workload;
    const std::string_view space = consume_until(rest, '/'), plural = consume_until(rest, '/');
    const std::string_view name = consume_until(rest, ' ');
    if (!is_plain_name(space) || !WordList("pods deployments daemonsets jobs devices").has(plural) ||
        !is_plain_name(name) || !(rest == "-" || is_plain_name(rest)) ||
        state.value.size() > abi::state_bytes) {
        return abi::K32_ERR_INVAL;
    }
    const int32_t error = write(workload, state.generation, as_bytes(state.value));
    list();
    return error;
}

// `content` is the workload's "PATH UID".
int32_t SavedStates::write(std::string content, uint32_t generation, Bytes value) {
    const std::string file = file_of(before_first(content, ' '));
    if (file.empty()) {
        return abi::K32_ERR_IO;
    }
    if (count_ >= limits::node_saved_states && !platform::exists(file) && !remove_orphan()) {
        return abi::K32_ERR_NOSPC;
    }
    timers_of(before_first(content, ' ')).missing_until_ms = 0;
    content.append(" ").append(decimal(generation)).append("\n").append(as_text(value));
    while (const Error error = platform::keep_file(file, as_bytes(content))) {
        if (error.kind() != ErrorKind::full) {
            return abi::K32_ERR_IO;
        }
        if (!remove_orphan()) {
            return abi::K32_ERR_NOSPC;
        }
    }
    return 0;
}

void SavedStates::list() {
    std::string text;
    count_ = 0;
    for (const std::string &file : files()) {
        count_++;
        CarriedState state;
        const std::string workload = read_state(platform::KeptFile(file), state);
        std::string_view rest = workload;
        consume_until(rest, '/');
        // The state of a DaemonSet never leaves its node.
        if (!rest.empty() && !rest.starts_with("daemonsets/")) {
            text.append(text.empty() ? "[\"" : ",\"").append(names::saved_state_prefix);
            text.append(before_first(workload, ' '))
                .append("/")
                .append(decimal(state.generation))
                .append("\"");
        }
    }
    text += text.empty() ? "" : "]";
    if (text != listing_) {
        listing_ = std::move(text);
        is_reported = false;
        on_listing_.set();
    }
}

// A node may not read a workload, but it gets 404 instead of 403 for one that does not exist.
async::Task<void> SavedStates::collect(client::Api &api, const Registry &pods) {
    std::erase_if(timers_, [now_ms = loop_.now_ms()](const Timers &timers) {
        return timers.budget_full_ms < now_ms && timers.missing_until_ms == 0;
    });
    if (is_empty()) {
        co_return;
    }
    const std::vector<platform::FolderEntry> entries = platform::folder_entries(folder_);
    for (const platform::FolderEntry &entry : entries) {
        const std::string file = folder_ + "/" + entry.name;
        const std::string path = path_in(file);
        bool is_gone = !path.empty() && !has_pod_of(pods, path);
        if (is_gone && loop_.now_ms() < timers_of(path).missing_until_ms) {
            continue;
        }
        if (is_gone) {
            const client::Answer answer = co_await api.get(api_path_of(path));
            is_gone = answer.is(404) && !has_pod_of(pods, path) && platform::exists(file);
        }
        uint64_t &until_ms = timers_of(path).missing_until_ms;
        if (!is_gone) {
            until_ms = 0;
        } else if (until_ms == 0) {
            until_ms = loop_.now_ms() + limits::state_orphan_ms;
        } else {
            until_ms = 0;
            platform::remove_file(file);
            list();
        }
    }
}

} // namespace kube32::kubelet
