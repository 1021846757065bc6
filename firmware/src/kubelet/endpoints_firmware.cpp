// GET and PUT /firmware: what runs, and an image for the other slot. No more than a piece of it is in memory.
#include "endpoints.hpp"

#include "../net/work_ticket.hpp"
#include "query.hpp"
#include "saving_space.hpp"
#include "words.hpp"

#include "kube32/async/tasks.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_fit.hpp"
#include "kube32/generated/messages_image_data.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/json/text.hpp"
#include "kube32/net/hmac.hpp"
#include "kube32/platform/system.hpp"

#include <algorithm>
#include <array>

namespace kube32::kubelet {

namespace {

constexpr size_t piece_bytes = 4096;       // a sector of flash
constexpr size_t small_piece_bytes = 1024; // without PSRAM, where the slot's own buffer has a sector
constexpr uint32_t piece_yield_ms = 100;
constexpr size_t challenge_bytes = 16;
constexpr size_t most_version_chars = 32;

std::string_view reason_of(const Error &error) {
    switch (error.kind()) {
    case ErrorKind::conflict:
        return "Conflict";
    case ErrorKind::argument:
    case ErrorKind::refused:
        return "BadRequest";
    default:
        return "InsufficientStorage";
    }
}

// For people; it is kept as one word.
std::string version_of(std::string_view query) {
    std::string version = net::parameter(query, "version").value_or("");
    const bool is_word =
        std::all_of(version.begin(), version.end(), [](char c) { return c > ' ' && c < 0x7F; });
    return version.empty() || version.size() > most_version_chars || !is_word ? "?" : version;
}

// The first entry of a list of NAMESPACE/NAME that is no pod of this node; empty if there is none.
std::string unknown_pod_in(std::string_view list, const Registry &registry) {
    while (!list.empty()) {
        const std::string_view entry = consume_until(list, ',');
        std::string_view name = entry;
        const std::string_view space = consume_until(name, '/');
        if (!entry.empty() && registry.find(std::string(space), std::string(name)) == nullptr) {
            return std::string(entry);
        }
    }
    return {};
}

// Why the pods that are not in `restarted` cannot all be saved; empty if they can.
std::string why_unsaved(Node &node, const Registry &registry, std::string_view restarted) {
    constexpr size_t sector_bytes = 4096;
    ImageData *const data = node.firmware->data();
    const size_t data_bytes = data != nullptr ? data->bytes_to_vacate() : 0;
    const size_t reserved_bytes = (data_bytes + sector_bytes - 1) / sector_bytes * sector_bytes;
    const SavingSpace space = check_saving_space(registry, node.modules, restarted, reserved_bytes);
    if (platform::free_file_bytes() < reserved_bytes) {
        return words(text::image_data::no_space, uint64_t(reserved_bytes), node.facts.name);
    }
    if (space.excess.empty()) {
        return {};
    }
    std::string options;
    for (const std::string &pod : space.excess) {
        options.append(options.empty() ? "" : " ").append("--restart ").append(pod);
    }
    return words(text::fit::flash, space.needed_bytes, node.facts.name, space.free_bytes) +
           words(text::fit::flash_restart, options);
}

} // namespace

async::Task<void> Endpoints::firmware(Request request) {
    const std::string_view method = request.exchange.request.method;
    if (node_.firmware == nullptr || node_.firmware->room() == 0) {
        co_await refuse(request.exchange, "NotFound", words(text::firmware::none, node_.facts.name));
    } else if (method == "GET") {
        co_await tell_firmware(request.exchange);
    } else if (method == "PUT") {
        co_await take_firmware(request);
    } else {
        co_await refuse(request.exchange, "MethodNotAllowed",
                        words(text::answers::method_unknown, "/firmware", "GET, PUT"));
    }
}

async::Task<void> Endpoints::tell_firmware(net::Exchange &exchange) {
    const FirmwareState &state = node_.firmware->state();
    JsonText text;
    text.json.begin_object();
    text.put("kind", state.kind);
    text.put("version", state.running.version);
    text.put("sha256", state.running.sha256);
    text.put("slot", state.slot);
    if (!state.signing_key.empty()) {
        text.put("signingKey", state.signing_key);
    }
    if (ImageData *const data = node_.firmware->data()) {
        constexpr std::array<std::string_view, 3> places{"missing", "slot", "file"};
        text.put("data", places[size_t(data->place())]);
    }
    text.json.name("onTrial");
    text.json.boolean(state.is_on_trial);
    text.json.name("room");
    text.json.number(node_.firmware->room());
    if (!authorization_.empty()) {
        std::array<uint8_t, challenge_bytes> random{};
        platform::random(random);
        challenge_ = hex(random);
        text.put("challenge", challenge_);
    }
    text.json.end_object();
    co_await exchange.answer(200, json_type, text.take());
}

// Without TLS anybody on the network can learn what the API server proves itself with. An image has to be
// signed with a key that never travels.
bool Endpoints::is_signed(const net::Exchange &exchange, std::string_view sha256) {
    if (authorization_.empty()) {
        return true;
    }
    const std::string challenge = std::exchange(challenge_, std::string()); // good for one image
    const std::string_view given = exchange.request.headers.find(names::header_signature).value_or("");
    const std::string wanted = net::hmac_sha256(update_key_, challenge + "\n" + std::string(sha256));
    return !challenge.empty() && !update_key_.empty() && net::same_secret(wanted, given);
}

// A connection that ends while its client still sends costs the client the answer.
async::Task<void> Endpoints::read_rest(net::Exchange &exchange) {
    std::array<uint8_t, 512> piece; // small, since the refusal may be for lack of memory
    int32_t got = 1;
    while (got > 0) {
        const auto read = co_await async::within(node_.loop, limits::api_read_stall_ms, exchange.read(piece));
        got = read.value_or(0);
        co_await node_.loop.turn_of_others();
    }
}

async::Task<void> Endpoints::take_firmware(Request &request) {
    net::Exchange &exchange = request.exchange;
    const bool is_taken = co_await try_firmware(request);
    if (!is_taken) {
        co_await read_rest(exchange);
    }
}

// False: it was refused.
async::Task<bool> Endpoints::try_firmware(Request &request) {
    net::Exchange &exchange = request.exchange;
    const std::string &name = node_.facts.name;
    Firmware &firmware = *node_.firmware;
    const Image image{version_of(request.query), net::parameter(request.query, "sha256").value_or("")};
    const uint64_t size = exchange.request.body.length;
    const auto moving = [this] {
        for (const PodPtr &pod : registry_.all()) {
            if (pod->hold) {
                return pod->name();
            }
        }
        return std::string();
    }();
    const std::string restarted = net::parameter(request.query, "restart").value_or("");
    const std::string unknown = unknown_pod_in(restarted, registry_);
    const bool is_data = firmware.is_data(image.sha256);
    const std::string unsaved = is_data ? std::string() : why_unsaved(node_, registry_, restarted);
    if (!is_signed(exchange, image.sha256)) {
        // Not within the call: GCC 12 destroys one of two such temporaries twice.
        std::string why = words(text::firmware::unsigned_, name);
        if (update_key_.empty()) {
            why = words(text::firmware::no_key, name);
        }
        co_await refuse(exchange, "Forbidden", std::move(why));
    } else if (!is_sha256(image.sha256)) {
        co_await refuse(exchange, "BadRequest", std::string(text::firmware::sha256.text));
    } else if (exchange.request.body.kind != net::Framing::Kind::length || size == 0) {
        co_await refuse(exchange, "BadRequest", std::string(text::firmware::length.text));
    } else if (size > firmware.room()) {
        co_await refuse(exchange, "RequestEntityTooLarge",
                        words(text::firmware::too_large, static_cast<unsigned long long>(size), name,
                              static_cast<unsigned long long>(firmware.room())));
    } else if (!unknown.empty()) {
        co_await refuse(exchange, "BadRequest", words(text::fit::restart_unknown, unknown, name));
    } else if (!moving.empty() && !is_data) {
        co_await refuse(exchange, "Conflict", words(text::firmware::moving, moving));
    } else if (!unsaved.empty()) {
        co_await refuse(exchange, "InsufficientStorage", unsaved);
    } else if (!memory::has_room(memory::Work::keeps, piece_bytes)) {
        co_await refuse(exchange, "InsufficientStorage", words(text::fit::update_memory, name));
    } else {
        const Error error = co_await write_firmware(exchange, image, size);
        if (error) {
            co_await refuse(exchange, reason_of(error), std::string(error.text()));
            co_return false;
        }
        if (!is_data) {
            node_.restarted_pods = restarted;
        }
        co_await exchange.answer(200, json_type, R"({"slot":")" + firmware.other_slot() + R"("})");
        if (!is_data) {
            node_.events.tell_of_node(events::FirmwareUpdating, image.version, firmware.other_slot());
            firmware.start_anew();
        }
        co_return true;
    }
    co_return false;
}

async::Task<Error> Endpoints::write_firmware(net::Exchange &exchange, const Image &image, uint64_t size) {
    Firmware &firmware = *node_.firmware;
    // Also when this task is dropped in the middle.
    struct Draft {
        Firmware *firmware = nullptr;
        ~Draft() {
            if (firmware != nullptr) {
                firmware->drop();
            }
        }
    } draft;
    const std::shared_ptr<const char> upload = uploads_;
    for (const PodPtr &pod : registry_.all()) { // followed logs may have to end
        for (const auto &container : pod->containers()) {
            if (const std::shared_ptr<Log> log = container->log()) {
                log->news.set();
            }
        }
    }
    std::vector<uint8_t> piece(limits::tls_full_records == 0 ? small_piece_bytes : piece_bytes);
    size_t filled = 0;
    uint64_t found = 0;
    while (found < size) {
        const auto got = co_await async::within(node_.loop, limits::api_read_stall_ms,
                                                exchange.read(MutableBytes(piece).subspan(filled)));
        if (!got || *got <= 0) {
            co_return Error::of(ErrorKind::refused, text::firmware::cut,
                                static_cast<unsigned long long>(found),
                                static_cast<unsigned long long>(size));
        }
        filled += size_t(*got);
        found += size_t(*got);
        if (filled < piece.size() && found < size) {
            continue;
        }
        const Bytes whole = Bytes(piece).first(filled);
        if (draft.firmware == nullptr) {
            if (Error error = firmware.begin(image, whole)) {
                co_return error;
            }
            draft.firmware = &firmware;
        }
        if (Error error = firmware.write(whole)) {
            co_return error;
        }
        filled = 0;
        // With only one turn for each erase, requests would last for seconds, pile up and open connections.
        co_await net::WorkTicket::yield_to_others(node_.loop, piece_yield_ms);
    }
    draft.firmware = nullptr;
    co_return firmware.finish();
}

} // namespace kube32::kubelet
