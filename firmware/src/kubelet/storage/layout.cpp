// Finds volumes, assets and modules on the card.
#include "layout.hpp"

#include "kube32/formats/sha256.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/formats/utf8.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_card.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/platform/system.hpp"

namespace kube32::kubelet::storage {

namespace {

bool is_plain_name(std::string_view name) {
    return is_plain_path(name) && !contains(name, "/");
}

// Computes a file's digest, and copies it if `copy` is given.
async::Task<Error> read_module(hardware::Card &card, const std::string &path, platform::NewFile *copy,
                               std::string &digest) {
    Sha256 hash;
    std::string piece;
    for (uint32_t at = 0;; at += uint32_t(piece.size())) {
        const int32_t got = co_await card.read(path, at, card.piece_bytes, piece);
        Error error = got < 0           ? Error(ErrorKind::io, cause_of(card, got))
                      : copy != nullptr ? copy->write(as_bytes(piece))
                                        : Error();
        if (error || got == 0) {
            digest = hex(hash.finish().value_or(Digest{}));
            co_return error;
        }
        hash.update(as_bytes(piece));
    }
}

} // namespace

bool is_plain_path(std::string_view path) {
    bool is_plain =
        !path.empty() && !path.ends_with('/') &&
        ascii_lower(path).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._-/") == path.npos;
    while (is_plain && !path.empty()) {
        is_plain = !std::string_view("..").starts_with(consume_until(path, '/'));
    }
    return is_plain;
}

bool is_for_volumes(std::string_view path) {
    return path.starts_with("volumes/") || path.starts_with("replaced/");
}

bool is_volume_path(std::string_view path) {
    bool is_valid = path.size() <= abi::storage_path_bytes && is_utf8(path) && path.find('\0') == path.npos;
    while (is_valid && !path.empty()) {
        is_valid = !std::string_view("..").starts_with(consume_until(path, '/'));
    }
    return is_valid;
}

std::string_view bundle_name(std::string_view image) {
    const std::string_view name = before_first(after_last(before_first(image, '@'), '/'), ':');
    return is_plain_name(name) ? name : "~";
}

std::string cause_of(const hardware::Card &card, int32_t error) {
    return error == abi::K32_ERR_NOSPC ? words(card.is_flash() ? text::card::flash_full : text::card::full)
           : error == abi::K32_ERR_NOMEM
               ? words(text::statuses::no_memory_now)
               : words(card.is_flash() ? text::card::flash_failed : text::card::failed, int(error));
}

// A claim's directory is named after its volume, so a new claim of the same name starts empty. Upstream
// Kube32 names it after the claim, and such a directory on a card is taken over.
async::Task<std::string> directory_of(hardware::Card &card, const client::Object &pod, JsonView volume,
                                      const std::string &sub_path, ConfigSource &source, Obstacle &obstacle) {
    const std::string name = volume["name"].text();
    std::string directory = "sd";
    if (const JsonView driver = volume[volume["csi"] ? "csi" : "flexVolume"]) {
        if (!driver["driver"].is(names::volume_driver_sd)) {
            obstacle = config_obstacle(words(text::statuses::volume_type, name));
        }
    } else {
        const std::string claim = volume["persistentVolumeClaim"]["claimName"].text(pod.name() + "-" + name);
        std::string &bound =
            source.given.files[name][pod.uid()]; // saved, for a restart without the API server
        if (bound.empty()) {
            bound = co_await source.volume_of(claim, obstacle);
        }
        if (!obstacle && !is_plain_name(bound)) {
            obstacle = config_obstacle(words(text::statuses::volume_path, name, bound));
        }
        directory = "kube32/volumes/" + bound;
        const std::string upstream = "kube32/volumes/" + claim;
        // A claim that is named like another claim's volume must not get its data.
        if (!obstacle && !card.is_flash() && is_plain_name(claim) && !contains(claim, "-pvc-")) {
            const int32_t found = co_await card.size(directory);
            if (found == abi::K32_ERR_NOENT) {
                co_await card.rename(upstream, directory);
            }
        }
    }
    for (std::string_view rest = sub_path; !rest.empty();) {
        const std::string_view part = consume_until(rest, '/');
        if (!part.empty() && part != ".") {
            directory.append("/").append(part);
        }
    }
    if (!obstacle) {
        const int32_t error = co_await card.make_directory(directory);
        if (error != 0 && (error != abi::K32_ERR_EXIST || sub_path.empty())) { // a subPath may be a file
            obstacle = config_obstacle(cause_of(card, error));
        }
    }
    co_return directory;
}

async::Task<bool> has_assets(hardware::Card &card, std::string_view bundle) {
    hardware::CardListing files(card, std::string("kube32/images/").append(bundle));
    const bool has_one = co_await files.next();
    co_return has_one;
}

async::Task<void> put_bundles(hardware::Card &card, JsonText &text) {
    text.json.name("assets");
    text.json.begin_array();
    hardware::CardListing images(card, "kube32/images");
    for (bool has_more = true; has_more;) {
        has_more = co_await images.next();
        if (has_more && images.is_directory && is_plain_name(images.name)) {
            const bool has_files = co_await has_assets(card, images.name);
            if (has_files) {
                text.json.string(images.name);
            }
        }
    }
    text.json.end_array();
}

async::Task<Error> cache_module(hardware::Card &card, std::string_view image, const std::string &folder,
                                std::string &digest) {
    if (!consume(image, names::image_stored) || platform::exists(folder + "/" + digest + ".wasm")) {
        co_return Error();
    }
    std::string path(consume_until(image, ':'));
    path.append(image.empty() ? "" : "-").append(image).append(".wasm");
    int32_t size = -1;
    if (is_plain_name(path)) {
        size = co_await card.size(path.insert(0, "kube32/images/"));
    }
    if (size <= 0) {
        co_return Error();
    }
    if (uint64_t(size) > limits::module_bytes) {
        co_return Error::of(ErrorKind::refused, text::module_refusals::too_large, int(size),
                            uint64_t(limits::module_bytes));
    }
    std::string found;
    Error error = co_await read_module(card, path, nullptr, found);
    if (!error && (digest.empty() || digest == found) && !platform::exists(folder + "/" + found + ".wasm")) {
        platform::NewFile copy(folder + ".part", uint64_t(size));
        error = co_await read_module(card, path, &copy, found);
        error = error ? std::move(error) : copy.keep(folder + "/" + found + ".wasm");
    }
    if (!error && digest.empty()) {
        digest = found;
    }
    co_return error;
}

} // namespace kube32::kubelet::storage
