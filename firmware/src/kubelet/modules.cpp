// Modules: from the API server, from files, in memory.
#include "modules.hpp"

#include "../net/work_ticket.hpp"
#include "native_code.hpp"
#include "storage/layout.hpp"
#include "words.hpp"

#include "kube32/base/pod_pool.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_oci.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/json/text.hpp"
#include "kube32/platform/files.hpp"

#include <algorithm>
#include <array>

namespace kube32::kubelet {

namespace {

constexpr std::string_view ending = ".wasm";
constexpr uint32_t preload_poll_ms = 100;
constexpr uint32_t load_budget_wait_ms = 4000;

// About what a load takes of the heap: the translator, and the module's tables.
size_t load_bytes(size_t module_bytes) {
    constexpr size_t translator_bytes = 3072;
    constexpr size_t module_bytes_per_table_byte = 24;
    return translator_bytes + module_bytes / module_bytes_per_table_byte;
}

std::string file_in(const std::string &folder, const std::string &digest) {
    return folder + "/" + digest + std::string(ending);
}

Obstacle refused(std::string_view cause) {
    return config_obstacle(words(text::module_refusals::prefix, cause), true);
}

Obstacle missing(std::string message) {
    return {Obstacle::Kind::image, std::move(message), false, {}};
}

// The annotation that pins a container's module: the first container's is that of all with its image.
std::string pin_of(const client::Object &pod, JsonView container) {
    const JsonView first = *pod["spec"]["containers"].begin();
    return container["image"].text() == first["image"].text()
               ? std::string(names::ann_wasm_sha256)
               : std::string(names::container_sha256_prefix) + container["name"].text();
}

} // namespace

std::string module_of(std::string_view image) {
    constexpr std::string_view prefix = names::image_prefix;
    const bool named = image.substr(0, prefix.size()) == prefix;
    if (!named && image.find("://") != image.npos) {
        return std::string(image.starts_with(names::image_oci) ? names::module_oci : "");
    }
    image.remove_prefix(named ? prefix.size() : image.rfind('/') + 1);
    image = image.substr(0, image.find('@'));
    // What follows a place may name a file, so it may not have a path of its own.
    const bool has_place = named && WordList("inline embedded sd").has(before_first(image, '/'));
    image.remove_prefix((has_place ? image.find('/') : image.rfind('/')) + 1);
    image = before_first(image, ':');
    const bool plain = std::all_of(image.begin(), image.end(), [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '.';
    });
    return plain ? std::string(image) : std::string();
}

ModulePtr Modules::find(const std::string &digest) {
    ModulePtr found;
    loaded_.each([&](async::Waiter &entry) {
        if (auto &loaded = static_cast<Loaded &>(entry); hex(loaded.module.digest) == digest) {
            found = ModulePtr(loaded.shared_from_this(), &loaded.module);
        }
    });
    return found;
}

std::string Modules::file_of(const std::string &digest) const {
    return file_in(folder_, digest);
}

// Into a file, piece by piece: it takes no more memory than one of them.
async::Task<bool> Modules::receive(net::Response &response, const std::string &folder, std::string &digest,
                                   Obstacle &obstacle) {
    // A module never moves, so it is placed where its translated code fits behind it.
    const uint64_t length = std::min<uint64_t>(response.head.body.length, limits::module_bytes);
    const uint64_t with_code = folder == folder_ ? length * 5 / 2 : length;
    if (platform::free_file_bytes() < with_code) {
        evict(0);
    }
    platform::NewFile file(folder_ + ".part", with_code);
    Sha256 hash;
    uint64_t size = 0;
    std::array<uint8_t, 1024> piece;
    while (true) {
        const auto got = co_await async::within(loop_, limits::api_read_stall_ms, response.read(piece));
        if (!got || *got < 0) {
            obstacle = missing("the module download was interrupted");
            co_return false;
        }
        if (*got == 0) {
            break;
        }
        const Bytes bytes = std::span(piece).first(size_t(*got));
        size += bytes.size();
        hash.update(bytes);
        const uint64_t whole = std::max(size, response.head.body.length); // a chunked body has no length
        Error error = whole > limits::module_bytes
                          ? Error::of(ErrorKind::refused, text::module_refusals::too_large, whole,
                                      static_cast<unsigned long long>(limits::module_bytes))
                      : is_shared_ ? Error()
                                   : file.write(bytes);
        if (error) {
            obstacle = error.kind() == ErrorKind::refused ? refused(error.text())
                                                          : missing(std::string(error.text()));
            if (error.kind() != ErrorKind::refused) {
                evict(0);
            }
            co_return false;
        }
    }
    const std::string found = hex(hash.finish().value_or(Digest{}));
    if (!digest.empty() && found != digest) {
        obstacle = refused(words(text::module_refusals::digest, found, digest));
        co_return false;
    }
    digest = found;
    if (const Error error = is_shared_ ? Error() : file.keep(file_in(folder, digest))) {
        obstacle = missing(std::string(error.text()));
        evict(0);
        co_return false;
    }
    evict(limits::node_cached_modules, digest);
    co_return true;
}

// Gets the module's file. A digest that is empty is filled in.
async::Task<bool> Modules::fetch(std::string image, const std::string &folder, std::string &digest,
                                 Obstacle &obstacle) {
    std::string path = client::path_of("kube32.io/v1", "", "modules", module_of(image));
    path += "/data";
    path += digest.empty() ? "" : "?digest=" + net::escaped(digest);
    auto response = co_await async::within(loop_, limits::api_read_stall_ms, api_.open("GET", path));
    if (!response || !*response) {
        obstacle =
            missing(response ? std::string(response->error().text()) : "the API server is not responding");
        co_return false;
    }
    if ((*response)->head.status == 200) {
        const bool is_there = co_await receive(**response, folder, digest, obstacle);
        co_return is_there;
    }
    const client::Answer answer = co_await api_.failure(**response);
    obstacle = missing(answer.why);
    if (answer.is(404)) {
        obstacle.message = co_await why_missing(image, digest);
    }
    co_return false;
}

async::Task<std::string> Modules::why_missing(std::string image, std::string digest) {
    const std::string name = module_of(image);
    if (name == names::program_module) {
        co_return words(text::module_refusals::program_gone, digest);
    }
    const client::Answer answer = co_await api_.get(client::path_of("kube32.io/v1", "", "modules", name));
    if (answer.is(404) && image.starts_with(names::image_stored)) {
        image.erase(0, names::image_stored.size());
        std::ranges::replace(image, ':', '-');
        co_return words(text::statuses::image_not_stored, image, name);
    }
    if (answer.is(404)) {
        co_return words(text::statuses::image_missing, name);
    }
    co_return digest.empty() ? words(text::statuses::image_no_data, name)
                             : words(text::statuses::image_digest, name, digest);
}

// Stops early if the file is not the module with this digest.
async::Task<Error> Modules::translate(Loaded &into, const std::string &digest) {
    Error error = co_await code_.look_up(into, digest);
    if (error || into.has_code || hex(into.module.digest) != digest) {
        co_return error;
    }
    if (platform::free_file_bytes() < into.code_bytes()) {
        evict(0, digest);
    }
    error = co_await code_.produce(into, digest);
    code_.prune(digest, [this](const std::string &other) {
        return find(other) != nullptr             ? CodeCache::Need::running
               : platform::exists(file_of(other)) ? CodeCache::Need::stored
                                                  : CodeCache::Need::none;
    });
    co_return error;
}

async::Task<ModulePtr> Modules::load(client::ObjectPtr pod, JsonView container, Obstacle &obstacle,
                                     hardware::Card *card) {
    const std::string image = container["image"].text();
    if (module_of(image).empty()) {
        obstacle = {Obstacle::Kind::name, words(text::statuses::image_invalid, image), true, {}};
        co_return nullptr;
    }
    const std::string annotation = pin_of(*pod, container);
    const std::string pinned = pod->annotation(annotation);
    if (pinned.empty() && image.starts_with(names::image_oci)) {
        obstacle = missing(pod->annotation(names::ann_pull_error));
        if (obstacle.message.empty()) {
            obstacle = {Obstacle::Kind::pull, words(text::oci::awaiting_pull, image), false, {}};
        }
        co_return nullptr;
    }
    std::string digest = pinned;
    const std::string quoted_image = container["image"].json();
    const std::string path =
        pinned.empty() ? client::path_of("v1", pod->namespace_(), "pods", pod->name()) : "";
    const std::string uid = pod->uid();
    pod = nullptr; // a newer version may arrive during the download
    ModulePtr module = co_await obtain(image, digest, obstacle, card);
    if (module != nullptr && pinned.empty()) {
        obstacle = co_await pin(path, uid, annotation, digest);
    }
    if (obstacle || module == nullptr) {
        co_return nullptr;
    }
    note(quoted_image, digest);
    if constexpr (wasm::native::is_available) {
        native_code::request(module);
    }
    co_return module;
}

// Only a stored module has a known size, and only a board without PSRAM lacks large gaps.
void Modules::reserve_if_large(const std::string &digest, LoadReservation &reservation) const {
    const bool has_small_heap = limits::tls_full_records == 0;
    if (!has_small_heap) {
        return;
    }
    for (const platform::FolderEntry &entry : platform::folder_entries(folder_)) {
        if (before_first(entry.name, '.') == digest && entry.bytes >= large_bytes) {
            reservation.try_hold(load_bytes(size_t(entry.bytes)));
        }
    }
}

// A digest that is empty is filled in.
async::Task<ModulePtr> Modules::obtain(const std::string &image, std::string &digest, Obstacle &obstacle,
                                       [[maybe_unused]] hardware::Card *card) {
    if (ModulePtr module = find(digest)) { // a frozen pod must not wait for another module's translation
        co_return module;
    }
    LoadReservation reservation(has_reservation_);
    reserve_if_large(digest, reservation);
    const async::Turn::Taken turn = co_await turn_.take();
    if constexpr (board::has_node_storage) {
        if (card != nullptr && image.starts_with(names::image_stored)) {
            const Error error = co_await storage::cache_module(*card, image, folder_, digest);
            if (!error && !digest.empty()) {
                evict(limits::node_cached_modules, digest);
            }
            if (error) {
                obstacle = error.kind() == ErrorKind::refused ? refused(error.text())
                                                              : missing(std::string(error.text()));
                co_return nullptr;
            }
        }
    }
    ModulePtr module = find(digest);
    if (module == nullptr) {
        module = co_await load(image, digest, obstacle, reservation);
    }
    co_return module;
}

async::Task<Obstacle> Modules::load_program(std::string digest, ProgramPtr &program) {
    if (digest.empty()) {
        program = nullptr;
    }
    if (digest.empty() || (program != nullptr && program->digest == digest)) {
        co_return Obstacle();
    }
    const std::string folder = program_folder();
    ProgramPtr found = open_program(file_in(folder, digest), digest);
    Obstacle obstacle;
    if (found == nullptr) {
        const async::Turn::Taken turn = co_await turn_.take();
        if (open_program(file_in(folder, digest), digest) == nullptr) { // else a replica has fetched it
            evict_programs();
            co_await fetch(std::string(names::program_module), folder, digest, obstacle);
        }
        found = open_program(file_in(folder, digest), digest);
    }
    if (found == nullptr) {
        co_return missing(
            words(text::statuses::program_missing, obstacle ? obstacle.message : "its file is unreadable"));
    }
    program = std::move(found);
    co_return Obstacle();
}

void Modules::evict_programs() {
    for (const platform::FolderEntry &entry : platform::folder_entries(program_folder())) {
        if (!is_shared_ && !is_needed(before_first(entry.name, '.'))) {
            platform::remove_file(program_folder() + "/" + entry.name);
        }
    }
}

async::Task<Obstacle> Modules::preload(std::string image, std::string digest, hardware::Card *card) {
    Obstacle obstacle;
    ModulePtr module = co_await obtain(image, digest, obstacle, card);
    if (module != nullptr) {
        preloads_.spawn(keep_loaded(std::move(module)));
    }
    co_return obstacle;
}

// Until somebody else holds the module, or the migration has evidently gone elsewhere.
async::Task<void> Modules::keep_loaded(ModulePtr module) {
    const uint64_t until_ms = loop_.now_ms() + limits::module_preload_ms;
    do {
        co_await loop_.sleep(preload_poll_ms);
    } while (module.use_count() == 1 && loop_.now_ms() < until_ms);
}

async::Task<ModulePtr> Modules::load(std::string image, std::string &digest, Obstacle &obstacle,
                                     LoadReservation &reservation) {
    if constexpr (wasm::native::is_available) {
        native_code::postpone();
    }
    auto loaded = memory::as_records([] { return std::make_shared<Loaded>(); });
    const bool is_digest = digest.find_first_not_of("0123456789abcdef") == digest.npos && !digest.empty();
    loaded->file = platform::KeptFile(is_digest ? file_of(digest) : std::string());
    if (loaded->file.content().empty()) {
        const size_t before = platform::folder_entries(folder_).size();
        bool is_there = co_await fetch(image, folder_, digest, obstacle);
        if (!is_there && platform::folder_entries(folder_).size() < before) { // others have made room for it
            obstacle = Obstacle();
            is_there = co_await fetch(image, folder_, digest, obstacle);
        }
        if (!is_there) {
            co_return nullptr;
        }
        loaded->file = platform::KeptFile(file_of(digest));
    }
    const size_t heap_bytes = load_bytes(loaded->file.content().size());
    if (!reservation.is_granted()) {
        co_await net::WorkTicket::until_affordable(loop_, heap_bytes, load_budget_wait_ms);
    }
    // A large module is translated over many turns of the loop, in which requests would begin.
    net::WorkTicket ticket;
    const bool is_large = heap_bytes > net::WorkTicket::request_bytes;
    if (is_large && !ticket.take(loop_, net::WorkTicket::request_bytes, net::WorkTicket::Priority::urgent)) {
        co_await ticket.wait(loop_);
    }
    reservation.free_block();
    const Error error = co_await translate(*loaded, digest);
    if (error.kind() == ErrorKind::memory) {
        obstacle = {Obstacle::Kind::memory, std::string(error.text()), false, {}};
        co_return nullptr;
    }
    if (error || hex(loaded->module.digest) != digest) { // a damaged file is fetched anew next time
        if (!is_shared_) {
            platform::remove_file(file_of(digest));
        }
        obstacle = config_obstacle(
            error ? std::string(error.text())
                  : words(text::module_refusals::prefix,
                          words(text::module_refusals::digest, hex(loaded->module.digest), digest)),
            bool(error));
        co_return nullptr;
    }
    loaded_.add(*loaded);
    co_return ModulePtr(loaded, &loaded->module);
}

async::Task<Obstacle> Modules::pin(std::string path, std::string uid, std::string annotation,
                                   std::string digest) {
    JsonText patch;
    patch.json.begin_object();
    patch.begin("metadata");
    patch.put("uid", uid);
    patch.begin("annotations");
    patch.put(annotation, digest);
    patch.json.end_object();
    patch.json.end_object();
    patch.json.end_object();
    const client::Answer answer =
        co_await api_.tell("PATCH", std::move(path), client::patch_type, patch.take());
    co_return answer.ok() ? Obstacle() : config_obstacle(answer.why);
}

// Deletes modules that no pod has, until `most_kept` are left. A board's flash may be full of a few large
// ones.
void Modules::evict(size_t most_kept, std::string_view spared) {
    if (is_shared_) {
        return;
    }
    if (most_kept == 0) {
        evict_programs();
    }
    const auto all = platform::folder_entries(folder_);
    size_t left = all.size();
    for (const platform::FolderEntry &entry : all) {
        const std::string other = entry.name.substr(0, entry.name.find('.'));
        if (left > most_kept && other != spared && find(other) == nullptr && !is_needed(other)) {
            platform::remove_file(folder_ + "/" + entry.name);
            names_.remove_if([&other](std::string_view named) { return named == other; });
            left--;
        }
    }
}

bool Modules::make_room() {
    const auto count = [this] {
        return platform::folder_entries(folder_).size() + platform::folder_entries(program_folder()).size();
    };
    const size_t before = count();
    evict(0);
    return count() < before;
}

void Modules::note(std::string_view quoted_image, const std::string &digest) {
    if (is_shared_) { // the API server deletes files without notice
        names_.remove_if(
            [this](std::string_view named) { return !platform::exists(file_of(std::string(named))); });
    }
    names_.add(digest, quoted_image);
}

std::string Modules::images() const {
    auto all = platform::folder_entries(folder_);
    std::sort(all.begin(), all.end(), [](const auto &one, const auto &other) {
        return one.bytes != other.bytes ? one.bytes > other.bytes : one.name < other.name;
    });
    std::string text;
    StringSink sink(text);
    JsonWriter json(sink);
    json.begin_array();
    for (size_t i = 0; i < std::min<size_t>(all.size(), limits::node_images); i++) {
        const std::string digest = all[i].name.substr(0, all[i].name.find('.'));
        json.begin_object();
        json.name("names");
        json.begin_array();
        json.string("wasm-sha256:" + digest);
        names_.write(digest, json);
        json.end_array();
        json.name("sizeBytes");
        json.number(all[i].bytes);
        json.end_object();
    }
    json.end_array();
    return text;
}

} // namespace kube32::kubelet
