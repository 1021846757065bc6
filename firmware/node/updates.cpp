// The image that is tried is remembered in a setting until it stays, or until the cluster knows why not.
#include "updates.hpp"

#include "kube32/base/words.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_image_data.hpp"
#include "kube32/generated/messages_roles.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/platform/system.hpp"

#include <array>

namespace kube32::node {

namespace {

constexpr std::string_view setting = "fw_trial"; // <SHA-256> <version> <trial> <told|new> <cause>
constexpr std::string_view told = "told";
constexpr uint32_t update_look_ms = 500;

// K32_FIRMWARE:kind=native;version=v0.1.0;
template <size_t Size>
constexpr std::array<char, Size> joined(std::initializer_list<std::string_view> parts) {
    std::array<char, Size> made{};
    size_t at = 0;
    for (const std::string_view part : parts) {
        for (const char c : part) {
            made[at++] = c;
        }
    }
    return made;
}
constexpr std::string_view mark_kind = "K32_FIRMWARE:kind=";
constexpr std::string_view mark_version = ";version=";
constexpr std::string_view mark_end = ";";
constexpr size_t mark_bytes =
    mark_kind.size() + board::firmware_kind.size() + mark_version.size() + names::version.size() + 1;
// Followed by K32_IMAGE:board=devkit;components=control-plane;
constexpr std::string_view mark_board = "K32_IMAGE:board=";
constexpr std::string_view mark_components = ";components=";
constexpr size_t contents_bytes =
    mark_board.size() + board::id.size() + mark_components.size() + board::components.size() + 1;
constexpr auto mark = joined<mark_bytes + contents_bytes>({mark_kind, board::firmware_kind, mark_version,
                                                           names::version, mark_end, mark_board, board::id,
                                                           mark_components, board::components, mark_end});

// What the own mark says behind `name`.
std::string_view marked(std::string_view name) {
    const std::string_view own = image_mark();
    const std::string_view rest = own.substr(own.find(name) + name.size());
    return rest.substr(0, rest.find(mark_end));
}

std::string_view next_word(std::string_view &text) {
    const size_t blank = std::min(text.find(' '), text.size());
    const std::string_view word = text.substr(0, blank);
    text.remove_prefix(std::min(blank + 1, text.size()));
    return word;
}

// The image that the setting is about.
kubelet::Image next_image(std::string_view &text) {
    kubelet::Image image;
    image.sha256 = next_word(text);
    image.version = next_word(text);
    image.trial = next_word(text);
    return image;
}

} // namespace

std::string_view image_mark() {
    return {mark.data(), mark_bytes};
}

Updates::Updates(Machine &machine, Slots &slots, Commands &commands, Trial trial, kubelet::ImageData *data)
    : machine_(machine), slots_(slots), commands_(commands), trial_(trial), data_(data) {
    // Read where it lies: so it is in each image.
    state_.kind = marked(mark_kind);
    state_.running = {std::string(marked(mark_version)), slots.sha256()};
    state_.signing_key = slots.signing_key();
    state_.slot = slots.running();
    state_.is_on_trial = slots.is_on_trial();
    commands_.note_trial(state_.is_on_trial);
    look_back();
}

// What became of the image that was tried last.
void Updates::look_back() {
    const std::string kept = machine_.setting(setting);
    std::string_view rest(kept);
    const kubelet::Image image = next_image(rest);
    const bool is_told = next_word(rest) == told;
    if (image.sha256.empty() || state_.is_on_trial) {
        return;
    }
    if (image.sha256 == state_.running.sha256) { // the power went between two steps of `confirm`
        remember({}, "", false);
        return;
    }
    state_.failed = image;
    state_.cause = !rest.empty() ? std::string(rest) : slots_.cause();
    state_.cause = state_.cause.empty() ? std::string(text::firmware::reset.text) : state_.cause;
    state_.news = is_told ? kubelet::FirmwareState::News::none : kubelet::FirmwareState::News::is_given_up;
    if (!is_told) {
        machine_.report(words(text::firmware::back, image.version, state_.cause));
    }
}

Error Updates::note(const kubelet::Image &image, std::string_view cause, bool is_told) {
    std::string line;
    if (!image.sha256.empty()) {
        line = image.sha256 + " " + image.version + " " + image.trial + (is_told ? " told " : " new ");
        line += cause;
    }
    return machine_.set(setting, line);
}

void Updates::remember(const kubelet::Image &image, std::string_view cause, bool is_told) {
    if (const Error error = note(image, cause, is_told)) {
        machine_.report(error.text());
    }
}

void Updates::was_told() {
    if (state_.news == kubelet::FirmwareState::News::is_given_up) {
        remember(state_.failed, state_.cause, true);
    }
    state_.news = kubelet::FirmwareState::News::none;
}

// --- an image comes

Error Updates::open_slot(Bytes head) {
    const std::string &node = commands_.name();
    std::string is_for;
    if (!slots_.fits(head, is_for)) {
        return is_for.empty()
                   ? Error::of(ErrorKind::argument, text::firmware::no_image, state_.kind)
                   : Error::of(ErrorKind::argument, text::firmware::wrong_chip, is_for, node, state_.kind);
    }
    Error error = data_ != nullptr ? data_->vacate_slot() : Error();
    return error ? std::move(error) : slots_.open();
}

Error Updates::begin(const kubelet::Image &image, Bytes head) {
    const std::string &node = commands_.name();
    if (hash_) {
        return Error::of(ErrorKind::conflict, text::firmware::under_way, node);
    }
    if (state_.is_on_trial) { // the other slot has what to go back to
        return Error::of(ErrorKind::conflict, text::firmware::on_trial, node,
                         static_cast<unsigned long long>(trial_.times().confirm_ms / 1000));
    }
    Error error = is_data(image.sha256) ? Error() : open_slot(head);
    if (!error) {
        std::array<uint8_t, 4> number{};
        platform::random(number);
        coming_ = image;
        coming_.trial = hex(number);
        received_bytes_ = 0;
        hash_.emplace();
    }
    return error;
}

Error Updates::write(Bytes piece) {
    hash_->update(piece);
    const size_t offset = std::exchange(received_bytes_, received_bytes_ + piece.size());
    return is_data(coming_.sha256) ? data_->receive(offset, piece) : slots_.write(piece);
}

Error Updates::finish() {
    const auto digest = hash_->finish();
    const std::string found = digest ? hex(*digest) : std::string(hash_failed);
    if (found != coming_.sha256) {
        drop();
        return Error::of(ErrorKind::refused, text::firmware::changed, found, coming_.sha256);
    }
    if (is_data(found)) {
        hash_.reset();
        const bool is_stored = data_->place() != kubelet::ImageData::Place::missing;
        return is_stored ? Error() : Error::of(ErrorKind::io, text::image_data::not_copied);
    }
    Error error = slots_.close();
    if (!error) {
        if (const Error unwritten = note(coming_, "", false)) { // nobody would hear that it was given up
            error =
                Error::of(unwritten.kind(), text::firmware::not_noted, commands_.name(), unwritten.text());
        }
    }
    if (!error) {
        error = slots_.choose();
    }
    if (error) {
        remember({}, "", false);
        drop();
    }
    return error; // nothing else comes in before the restart: `hash_` stays
}

void Updates::drop() {
    if (hash_) {
        hash_.reset();
        if (!is_data(coming_.sha256)) {
            slots_.drop();
        }
    }
}

// During a trial the other slot has the image to go back to.
bool Updates::work_ahead() {
    return data_ != nullptr && !hash_ && !state_.is_on_trial && data_->return_to_slot();
}

// --- the trial

// A control plane's own kubelet is Ready even if the new firmware cannot serve the network.
bool Updates::is_unreached() const {
    return commands_.control_plane() != nullptr && commands_.control_plane()->last_request_ms() == 0;
}

bool Updates::is_ready() const {
    const kubelet::Kubelet *kubelet = commands_.asked();
    return kubelet != nullptr && kubelet->is_ready() &&
           platform::boot_ms() - kubelet->renewed_ms() < limits::node_fence_ms;
}

async::Task<void> Updates::judge(async::Loop &loop) {
    while (state_.is_on_trial) {
        switch (trial_.look(loop.now_ms(), is_ready() && !is_unreached())) {
        case Trial::Verdict::stays:
            confirm();
            break;
        case Trial::Verdict::is_given_up:
            give_up();
            co_return;
        case Trial::Verdict::goes_on:
            break;
        }
        co_await loop.sleep(update_look_ms);
    }
}

void Updates::confirm() {
    if (const Error error = slots_.confirm()) {
        machine_.report(error.text()); // it is tried again
        return;
    }
    remember({}, "", false);
    state_.is_on_trial = false;
    commands_.note_trial(false);
    state_.news = kubelet::FirmwareState::News::stays;
    machine_.report(words(text::firmware::good, state_.running.version, state_.slot));
    if (listener_) {
        listener_();
    }
}

void Updates::give_up() {
    const std::string cause = is_ready() && is_unreached()
                                  ? words(text::roles::no_requests)
                                  : words(text::firmware::never_ready,
                                          static_cast<unsigned long long>(trial_.times().confirm_ms / 1000),
                                          static_cast<unsigned long long>(trial_.times().most_ms / 60000));
    roll_back(cause);
}

bool Updates::roll_back_without_data() {
    const bool must_roll_back =
        state_.is_on_trial && data_ != nullptr && data_->place() == kubelet::ImageData::Place::missing;
    if (must_roll_back) {
        roll_back(text::image_data::not_sent.text);
    }
    return must_roll_back;
}

void Updates::roll_back(std::string_view cause) {
    machine_.report(words(text::firmware::back, state_.running.version, cause));
    const std::string kept = machine_.setting(setting);
    std::string_view rest(kept);
    remember(next_image(rest), cause, false);
    slots_.give_up();
    commands_.want_restart();
}

} // namespace kube32::node
