// The ticks that an idle pod skips, and what ends its idleness.
#include "run.hpp"

#include "sockets/table.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/hardware/signal_calls.hpp"
#include "kube32/platform/virtual_time.hpp"

#include <cstdlib>

namespace kube32::kubelet {

bool Run::skips_ticks() {
    if constexpr (!platform::has_virtual_time) { // a chip
        return true;
    }
    static const char *const setting = std::getenv("KUBE32_EVERY_TICK");
    return setting == nullptr || std::string_view(setting) != "1";
}

void Run::idle_until(uint32_t pod_ms) {
    if (!skips_ticks()) {
        return;
    }
    has_idled_ = has_hint_ = true;
    const int64_t now_ms = (int64_t(now_us()) + clock_offset_us_) / 1000;
    const int64_t until_ms = now_ms + int32_t(pod_ms - uint32_t(now_ms));
    // Channels and the keyboard wake nobody, and an app that reads no keys counts as unresponsive.
    const bool must_poll = channels_.count() != 0 || has_device(abi::Grant::keyboard);
    ticks_.idle_until(until_ms <= now_ms || must_poll ? 0
                                                      : uint64_t(1000 * until_ms - clock_offset_us_) / 1000);
}

int32_t Run::pod_serial(std::string_view name) {
    if (consume(name, names::device_route_prefix)) {
        return report_serial(name);
    }
    return node_.pod_serial(publisher_->space(), std::string(name));
}

// The numbers are those of the whole node, so a pod that has restarted has another.
void Run::advance_serial() {
    static int32_t last_serial = 0;
    serial_ = last_serial = last_serial % INT32_MAX + 1;
}

void Run::wake() {
    catch_up_inputs();
    ticks_.wake(loop_.now_ms());
    stir_.set();
}

void Run::tick_in(uint32_t ms) {
    ticks_.wake(loop_.now_ms());
    ticks_.start(loop_.now_ms() + ms, settings_.tick_ms);
}

void Run::begin_call(Next next) {
    has_just_ticked_ = next == Next::tick;
    has_hint_ = false;
    catch_up_inputs();
    if (next == Next::tick) {
        ticks_.begin_tick(loop_.now_ms(), settings_.tick_ms);
        listen();
    } else {
        ticks_.begin_call(loop_.now_ms());
    }
    if (next != Next::request) {
        advance_serial();
    }
}

// The time for which an idle pod has not read its debounced inputs does not count as a lag.
void Run::catch_up_inputs() {
    if (std::exchange(is_resting_, false)) {
        settings_.claim->catch_up_inputs();
    }
}

// A pod that is already woken does not listen, so that noise on an input costs no more than its ticks.
void Run::listen() {
    const bool may_idle = has_idled_ && !ticks_.is_woken();
    const bool records_edges = signals_ != nullptr && signals_->records_edges();
    if (records_edges ||
        (may_idle && settings_.claim != nullptr && settings_.claim->has_debounced_inputs())) {
        loop_.listen(interrupts::input, on_input_);
    }
    if (may_idle) {
        loop_.listen(interrupts::clock, on_clock_);
    }
    if (may_idle && channels_.has_interlocks()) {
        loop_.listen(interrupts::claim, on_claim_);
    }
}

// Whether an edge, a socket or an HTTP call needs an early tick.
bool Run::take_news() {
    const bool has_edges = signals_ != nullptr && signals_->take_news();
    const bool has_socket_news = sockets_ != nullptr && sockets_->take_news();
    bool has_call_news = false;
    for (OpenCall &call : open_calls_) {
        has_call_news |= call.take_news();
    }
    return has_edges || has_socket_news || has_call_news;
}

// It listens first, so that no edge falls between the look at the inputs and the wait.
void Run::follow_inputs() {
    listen();
    if (settings_.claim != nullptr && (has_hint_ || signals_ != nullptr)) {
        are_inputs_settled_ = settings_.claim->are_inputs_settled();
        if (!are_inputs_settled_) {
            catch_up_inputs();
            ticks_.wake(loop_.now_ms());
        }
        is_resting_ = has_hint_ && !ticks_.is_woken();
    }
    if (take_news()) {
        tick_in(0);
    }
}

} // namespace kube32::kubelet
