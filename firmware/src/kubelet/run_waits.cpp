// What a call waits for in its middle: time, room, a message, an answer, a device.
#include "run.hpp"

#include "storage/pod_storage.hpp"
#include "words.hpp"

#include "kube32/base/time.hpp"
#include "kube32/formats/crc32.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/generated/messages_egress.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/hardware/board.hpp"
#include "kube32/hardware/signal_calls.hpp"
#include "kube32/platform/virtual_time.hpp"
#include "kube32/proxy/url.hpp"

#include <algorithm>

namespace kube32::kubelet {

using namespace wasm;

namespace {

constexpr uint32_t look_for_room_ms = 5;

std::string_view cause_of(int32_t error) {
    switch (error) {
    case abi::K32_ERR_NOENT:
        return text::egress::unresolved.text;
    case abi::K32_ERR_CERT:
        return text::egress::untrusted.text;
    case abi::K32_ERR_TLS:
        return text::egress::no_tls.text;
    case abi::K32_ERR_CONNREFUSED:
        return text::egress::refused.text;
    case abi::K32_ERR_HOSTUNREACH:
        return text::egress::unreachable.text;
    case abi::K32_ERR_TIMEOUT:
        return text::egress::timeout.text;
    default:
        return text::egress::other_cause.text;
    }
}

} // namespace

// Waits for what a paused call wishes. False when the call is to be ended.
async::Task<bool> Run::wait_for(const Wish &wish, Outcome &outcome, std::string &body) {
    if constexpr (platform::has_virtual_time) {
        platform::VirtualTime *time = platform::virtual_time();
        if (wish.kind == Wish::Kind::turn && time != nullptr &&
            time->charges_busy_wait(this, (*settings_.object)->name())) {
            co_await loop_.sleep(1);
            co_return !interrupted_;
        }
    }
    if (wish.kind == Wish::Kind::turn) {
        turns_++;
        co_await loop_.turn_of_others();
        co_return !interrupted_;
    }
    if (wish.kind == Wish::Kind::answer) {
        const bool goes_on = co_await wait_for_answer(wish, outcome, body);
        co_return goes_on;
    }
    if (wish.kind == Wish::Kind::device) {
        const bool resumes = co_await wait_for_device(outcome);
        co_return resumes;
    }
    // In microseconds, because a deadline in whole milliseconds would end a sleep up to 1 ms early.
    const uint64_t wait_ms = wish.kind == Wish::Kind::room ? limits::pod_response_stall_ms : wish.ms;
    const uint64_t until = now_us() + wait_ms * 1000;
    while (!interrupted_) {
        const uint64_t now = now_us();
        if (now >= until && wish.kind == Wish::Kind::room && served_) {
            served_->close();
        } else if (now >= until) {
            outcome.late = wish.kind != Wish::Kind::time;
            co_return true;
        }
        if (wish.kind == Wish::Kind::room && (!served_ || served_->has_room())) {
            co_return true;
        }
        if (wish.kind == Wish::Kind::room) {
            co_await loop_.sleep(look_for_room_ms);
            continue;
        }
        stir_.clear();
        const auto wait = [](async::Signal &stir) -> async::Task<void> { co_await stir.wait(); };
        const bool stirred = co_await async::within(loop_, (until - now + 999) / 1000, wait(stir_));
        if (stirred && wish.kind != Wish::Kind::time) {
            co_return true; // it looks again, and waits again if nothing has come
        }
    }
    co_return false;
}

// Whoever stops the pod does not wait for the other side.
async::Task<bool> Run::wait_for_answer(const Wish &wish, Outcome &outcome, std::string &body) {
    std::optional<int32_t> status;
    const auto ask = [](Run &run, const Wish &wanted, std::optional<int32_t> &into,
                        std::string &text) -> async::Task<void> {
        std::string pod = (*run.settings_.object)->name();
        proxy::WholeTransfer transfer(wanted.call.body, wanted.call.capacity, text);
        std::string cause;
        const int32_t result = co_await run.node_.ask_service(run.publisher_->space(), std::move(pod),
                                                              wanted.call, transfer, wanted.ms, cause);
        if (result < 0) {
            text = std::move(cause);
        }
        into = result;
        run.stir_.set();
    };
    async::Tasks asking(loop_);
    asking.spawn(ask(*this, wish, status, body));
    const uint64_t until = loop_.now_ms() + wish.ms;
    is_in_http_call_ = true;
    while (!status && !interrupted_ && is_in_http_call_ && loop_.now_ms() < until) {
        stir_.clear();
        const auto wait = [](async::Signal &stir) -> async::Task<void> { co_await stir.wait(); };
        co_await async::within(loop_, time_between(loop_.now_ms(), until), wait(stir_));
    }
    if (!std::exchange(is_in_http_call_, false) && !status) { // a freeze has ended it
        status = abi::K32_ERR_IO;
        body.clear();
    }
    if (const int32_t error = status.value_or(abi::K32_ERR_TIMEOUT); error < 0 && !interrupted_) {
        log_failed_call(wish.call.url, error, status ? std::string_view(body) : "");
        body.clear();
    }
    failed_calls_ += status.value_or(-1) < 0 || *status >= 400;
    outcome = {!status, status.value_or(0), as_bytes(body)};
    co_return !interrupted_;
}

// Only for HTTPS, or if the cause is known. It omits the path, which may hold a secret.
void Run::log_failed_call(std::string_view url, int32_t error, std::string_view cause) {
    if (cause.empty() && !url.starts_with("https:")) {
        return;
    }
    const std::string line = words(text::egress::failed, proxy::Url(url).authority, error,
                                   cause.empty() ? cause_of(error) : cause);
    const auto checksum = uint16_t(crc32(as_bytes(line)) | 1);
    for (uint64_t rest = logged_calls_; rest != 0; rest >>= 16) {
        if (uint16_t(rest) == checksum) {
            return;
        }
    }
    logged_calls_ = logged_calls_ << 16 | checksum;
    log(line);
}

std::optional<int32_t> Run::chip_milli_degrees() {
    return settings_.board != nullptr ? settings_.board->seam().thermometer->milli_degrees()
                                      : PodServices::chip_milli_degrees();
}

bool Run::has_device(abi::Grant grant) {
    if (grant == abi::Grant::sd) {
        return settings_.storage != nullptr && settings_.storage->has_card();
    }
    return settings_.claim != nullptr && settings_.claim->has(grant);
}

std::optional<int32_t> Run::call_device(const DeviceCall &call) {
    if (hardware::SignalCalls::handles(call.function)) {
        if (signals_ == nullptr) {
            signals_ = std::make_unique<hardware::SignalCalls>(*settings_.claim, clock_offset_us_,
                                                               [this](std::string_view line) { log(line); });
        }
        return signals_->call(call, device_call_);
    }
    using Id = AbiFunctionId;
    const uint32_t unit = call.arguments[0];
    if (!settings_.holds_outputs) {
        outputs_ |= settings_.claim->rewired_by(call);
    }
    if (call.function == Id::esp32_uart_read || call.function == Id::k32_uart_receive) {
        if (const uint32_t bytes = settings_.claim->overflowed_bytes(unit)) {
            log(words(text::hardware::uart_overflow, unsigned(unit), unsigned(bytes)));
        }
    }
    const std::optional<int32_t> result = settings_.claim->call(call, device_call_);
    const bool sets_pin = call.function == Id::esp32_gpio_set_mode || call.function == Id::esp32_gpio_write ||
                          call.function == Id::k32_pwm_set || call.function == Id::k32_onewire_transfer ||
                          call.function == Id::k32_pulse_capture || call.function == Id::k32_gpio_timeout;
    if (sets_pin && result.value_or(0) == 0 && !settings_.holds_outputs) {
        outputs_ |= hardware::bit(unit);
    }
    return result;
}

// Only its own: the pod's other containers may still drive theirs.
void Run::release_outputs() {
    if (signals_ != nullptr && !settings_.holds_outputs) {
        outputs_ |= signals_->outputs();
    }
    signals_.reset();
    if (outputs_ != 0) {
        settings_.claim->reset_outputs(std::exchange(outputs_, 0));
    }
}

void Run::note_nearly_full(const wasm::Mount &mount) {
    if (!std::exchange(mount.is_reported_full, true) && log_.on_notice) {
        log_.on_notice(Log::Notice::volume_nearly_full, mount.path);
    }
}

bool Run::call_storage([[maybe_unused]] const DeviceCall &call, [[maybe_unused]] std::string_view path,
                       [[maybe_unused]] std::string_view target) {
    if constexpr (board::has_node_storage) {
        if (auto task =
                settings_.storage ? settings_.storage->start(call, path, target, host_) : std::nullopt) {
            device_call_ = std::move(*task);
            return true;
        }
    }
    return false;
}

// An interrupt cancels the call. The drivers finish what is under way on their own buffers.
async::Task<bool> Run::wait_for_device(Outcome &outcome) {
    std::optional<int32_t> result;
    const auto complete = [](async::Task<int32_t> call, std::optional<int32_t> &into,
                             async::Signal &stir) -> async::Task<void> {
        into = co_await call;
        stir.set();
    };
    async::Tasks calling(loop_);
    calling.spawn(complete(std::move(device_call_), result, stir_));
    co_await loop_.fair_turn(); // the call may have ended at once
    while (!result && !interrupted_) {
        stir_.clear();
        co_await stir_.wait();
    }
    outcome.status = result.value_or(0);
    co_return !interrupted_;
}

} // namespace kube32::kubelet
