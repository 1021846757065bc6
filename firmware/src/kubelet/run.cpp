// Calls into a pod, and what happens between them.
#include "run.hpp"

#include "native_code.hpp"
#include "saved_states.hpp"
#include "sockets/table.hpp"
#include "words.hpp"

#include "kube32/async/wait_for.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/base/pod_pool.hpp"
#include "kube32/base/time.hpp"
#include "kube32/formats/mqtt_filters.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/api_mqtt.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/hardware/board.hpp"
#include "kube32/hardware/signal_calls.hpp"
#include "kube32/hardware/test_lease.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/pod_clock.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/platform/virtual_time.hpp"

#include <algorithm>

namespace kube32::kubelet {

using namespace wasm;

namespace {

constexpr uint64_t slice_us = 2000;

} // namespace

Run::Run(async::Loop &loop, Surroundings &node, ModulePtr module, Log &log, PublisherPtr publisher,
         Settings settings)
    : loop_(loop), node_(node), module_(std::move(module)), log_(log), settings_(std::move(settings)),
      publisher_(std::move(publisher)), channels_(node.channels(), publisher_->space()), host_(*this),
      begun_(loop), stir_(loop), rest_(loop) {
    frozen_time_us_ = 1000; // pods may take 0 for "not set"
    frozen_at_ = 0;
    if (settings_.restored) {
        publisher_->hold();
    }
}

Run::~Run() {
    release_outputs(); // a start function may have set some, and trapped
    refuse_waiting(Refused::not_delivered);
}

Error Run::prepare(Trap *trap) {
    Instance::Options options;
    options.memory_limit = settings_.memory_limit;
    options.stack = settings_.stack;
    options.restore = settings_.restored;
    options.call_timeout_ms = settings_.budget_ms;
    slice_began_us_ = now_us();
    Error error = instance_.start(*module_, host_, options, trap);
    if (!error) {
        pod_.emplace(instance_, host_, settings_.restored);
        settings_.tick_ms = pod_->takes_ticks() ? settings_.tick_ms : 0;
    }
    return error;
}

uint64_t Run::charged_bytes() {
    return memory::charge_of(instance_.reserved_bytes()) + (sockets_ ? sockets_->charged_bytes() : 0);
}

// --- sockets

Obstacle Run::open_sockets(SocketPool &pool, JsonView container) {
    const client::Object &pod = **settings_.object;
    sockets_ = std::make_unique<SocketTable>(pool, pod, container, stir_, log_);
    return sockets_->open(pod, container, settings_.request_bytes);
}

PodSockets *Run::sockets() {
    return sockets_.get();
}

RequestPort *Run::request_port() const {
    return sockets_ ? sockets_->requests() : nullptr;
}

bool Run::owes_response() const {
    const bool may_continue = !is_frozen() && !holds(fence) && !interrupted_;
    return may_continue && (has_socket_request() || awaits_call());
}

bool Run::has_socket_request() const {
    return request_port() != nullptr && request_port()->has_open_request(awaited_since_ms_);
}

bool Run::owes_stop_call() const {
    return stop_call_ == StopCall::due && !is_frozen() && !holds(fence) && !interrupted_;
}

// --- clocks

uint64_t Run::now_us() const {
    return platform::monotonic_ns() / 1000;
}

uint64_t Run::time_us() {
    if (platform::VirtualTime *time = platform::virtual_time()) {
        time->note_clock_read(this);
    }
    return is_frozen() ? frozen_time_us_ : uint64_t(int64_t(now_us()) + clock_offset_us_);
}

uint64_t Run::unix_ms() {
    if (platform::VirtualTime *time = platform::virtual_time()) {
        time->note_clock_read(this);
    }
    const hardware::TestLease *lease = settings_.board != nullptr ? settings_.board->test_lease() : nullptr;
    return lease != nullptr ? lease->unix_ms() : platform::pod_unix_ms();
}

uint32_t Run::random() {
    if (platform::VirtualTime *time = platform::virtual_time()) {
        return time->random();
    }
    uint32_t number = 0;
    platform::random({reinterpret_cast<uint8_t *>(&number), sizeof number});
    return number;
}

std::optional<std::string_view> Run::env(std::string_view name) {
    return name == names::variable_http_open ? "1" : environment_.find(name);
}

// The control plane checks the grant too, but only after the call has returned.
int32_t Run::publish(std::string_view topic, Bytes payload) {
    std::string_view name = topic;
    if (consume(name, mqtt::contract::pod_prefix) && settings_.object != nullptr &&
        !mqtt::is_listed((*settings_.object)->annotation(names::ann_mqtt_publish), name)) {
        return abi::K32_ERR_PERM;
    }
    if (platform::VirtualTime *time = platform::virtual_time()) {
        time->note_event(publisher_->space(), topic, payload);
    }
    const bool is_repeat =
        settings_.is_built_in_driver && report_.note_event(as_text(payload), running_ == "k32_tick");
    const int32_t error = publisher_->publish(topic, payload, is_repeat);
    if (error != 0) {
        report_.forget_event();
    }
    return error != 0 ? error : node_.subscribers(publisher_->space(), topic);
}

std::string Run::guards() {
    return settings_.object != nullptr ? (*settings_.object)->annotation(names::ann_guards) : std::string();
}

std::optional<JoinedString> Run::argument(uint32_t index) {
    return index < arguments_.size() ? std::optional(JoinedString{{arguments_[index]}}) : std::nullopt;
}

std::optional<JoinedString> Run::variable(uint32_t index) {
    if (index >= environment_.size()) {
        return std::nullopt;
    }
    const auto [name, value] = environment_.at(index);
    return JoinedString{{name, "=", value}};
}

int32_t Run::save_state(Bytes value) {
    SavedStates *states = node_.saved_states();
    if (states == nullptr) {
        return abi::K32_ERR_NODEV;
    }
    return memory::has_room(memory::Work::keeps, 2 * value.size())
               ? states->save(**settings_.object, value, stop_call_ == StopCall::made)
               : int32_t(abi::K32_ERR_AGAIN);
}

int32_t Run::load_state(std::string &value) {
    const SavedStates *states = node_.saved_states();
    CarriedState found;
    const int32_t error =
        states == nullptr ? int32_t(abi::K32_ERR_NODEV) : states->load(**settings_.object, found);
    value = std::move(found.value);
    return error;
}

void Run::set_times(uint64_t pod_ms, uint64_t unix_ms) {
    saved_at_ms_ = unix_ms;
    frozen_time_us_ = 1000 * pod_ms;
}

Trap Run::poll() {
    if (interrupted_) {
        return Trap::interrupted;
    }
    const uint64_t here = now_us() - slice_began_us_;
    if (settings_.budget_ms != 0 && entry_point().empty() && used_us_ + here > settings_.budget_ms * 1000) {
        return Trap::deadline;
    }
    if (platform::VirtualTime *time = platform::virtual_time(); time != nullptr && time->must_yield(this)) {
        return Trap::paused;
    }
    return here > slice_us ? Trap::paused : Trap::none;
}

// --- freezing

void Run::hold(Holder holder) {
    holders_ = uint8_t(holders_ | holder);
    if (RequestPort *port = request_port(); port != nullptr && is_closing()) {
        port->refuse_waiting(Refused::frozen);
    }
    if (running_.empty() && !owes_response() && !owes_stop_call() && has_begun() && !ended_ &&
        !has_lost_memory_) {
        enter_freeze();
    }
}

void Run::enter_freeze() {
    if (!is_frozen()) {
        catch_up_inputs();
        frozen_time_us_ = time_us();
        frozen_at_ = platform::unix_us() / 1000;
        sealed_.reset();
        passed_on_ = 0;
        refuse_waiting(Refused::frozen);
        drop_report();
    }
    rest_.set();
}

void Run::leave_freeze() {
    if (is_frozen()) {
        clock_offset_us_ = int64_t(frozen_time_us_) - int64_t(now_us());
        frozen_at_.reset();
        for (const k32s::Own section :
             {k32s::Own::FILES, k32s::Own::LOG, k32s::Own::CONFIG, k32s::Own::POD, k32s::Own::STATE}) {
            drop_section(uint16_t(section)); // the next snapshot has them anew
        }
        packed.clear();
        first_events_ = events_.size();
        tick_in(settings_.tick_ms);
        advance_serial();
        rest_.clear();
    }
}

bool Run::thaw(Holder holder) {
    if (!(holders_ & holder)) {
        return false;
    }
    holders_ = uint8_t(holders_ & ~holder);
    if (holders_ == 0) {
        awaited_since_ms_ = 0;
        ignores_calls_ = false;
        leave_freeze();
        if (holder == start) {
            tick_in(0);
        }
        stir_.set();
    }
    return true;
}

// It looks again now and then, because a wait for the rest of a socket's reply expires without an event.
async::Task<void> Run::wait_for_freeze(Holder holder, uint64_t timeout_ms) {
    const uint64_t until_ms = loop_.now_ms() + timeout_ms;
    hold(holder);
    while (!is_frozen() && !ended_ && loop_.now_ms() < until_ms) {
        const uint64_t left_ms = time_between(loop_.now_ms(), until_ms);
        co_await async::wait_for(loop_, rest_, std::min<uint64_t>(left_ms, limits::pod_freeze_look_ms));
        hold(holder);
    }
}

async::Task<bool> Run::freeze(Holder holder, uint64_t timeout_ms, Urgency urgency) {
    if constexpr (wasm::native::is_available) {
        native_code::pause();
    }
    const bool held_before = holds(holder);
    // A save does not hold other clients for a stream: it waits only for recent requests.
    const uint64_t now = loop_.now_ms();
    const uint64_t recent_ms = limits::pod_save_request_ms;
    awaited_since_ms_ = holder == save ? now - std::min(now, recent_ms) : 0;
    if (has_socket_request()) {
        co_await wait_for_freeze(holder, holder == save ? std::min(timeout_ms, recent_ms) : timeout_ms);
    }
    // A migration also waits for the requests that the pod accepts during a slow outbound call.
    awaited_since_ms_ = holder == save ? UINT64_MAX : loop_.now_ms() + 1;
    co_await wait_for_freeze(holder, timeout_ms);
    const bool is_forced = urgency != Urgency::patient;
    const bool is_last_chance = urgency == Urgency::last_chance;
    const bool is_streaming = served_ && served_->status != 0;
    const bool is_calling = owes_response();
    if (!is_frozen() && (is_forced || is_streaming || !is_calling)) {
        bool may_return = is_last_chance && is_sleeping_;
        if (holder == move) {
            may_return = end_streams() || may_return;
        }
        if (is_forced && is_calling) {
            if (holder == move && awaits_call()) {
                end_calls();
            }
            ignores_calls_ = may_return = true;
            awaited_since_ms_ = UINT64_MAX;
        }
        if (may_return) {
            co_await wait_for_freeze(holder,
                                     is_last_chance ? limits::pod_call_timeout_ms - timeout_ms : timeout_ms);
        }
    }
    was_held_by_call_ = owes_response();
    const bool holds_now = is_frozen() && !ended_ && !has_lost_memory_;
    if (!holds_now && !held_before) {
        thaw(holder);
    }
    if (holds_now && holder == move && request_port() != nullptr) {
        request_port()->end_accepted();
    }
    co_return holds_now;
}

std::string Run::why_not_frozen(uint64_t timeout_ms) const {
    if (running_.empty() && !was_held_by_call_) {
        return words(text::blockers::restarted);
    }
    const std::string_view call = running_.empty() ? "k32_tick" : running_;
    return words(text::blockers::call_running, call, static_cast<unsigned long long>(timeout_ms));
}

std::vector<std::string> Run::blockers() const {
    std::vector<std::string> found;
    const auto add = [&found](const std::string &blocker) { found.push_back(blocker); };
    files_.blockers(add);
    instance_.blockers(add);
    return found;
}

// The first snapshot of a freeze decides which events all of them carry.
uint32_t Run::events() const {
    const size_t most = std::min<size_t>(events_.size(), limits::pod_held_events);
    return uint32_t(sealed_.value_or(most));
}

std::vector<Event> Run::take_late_events() {
    if (!holds(move) || !sealed_) {
        return {};
    }
    const size_t first = std::max(*sealed_, passed_on_);
    passed_on_ = events_.size();
    return {event_at(first), events_.cend()};
}

// --- what comes from outside

Refused Run::check() const {
    if (!has_begun() || ended_ || stopping_ || has_lost_memory_) {
        return is_starting() && !ended_ ? Refused::frozen : Refused::not_running;
    }
    if (is_frozen() || is_closing()) {
        return Refused::frozen;
    }
    if (!takes_requests()) {
        return Refused::no_handler;
    }
    const bool is_full =
        request_port() != nullptr ? request_port()->is_full() : requests_.size() >= limits::pod_request_queue;
    return is_full ? Refused::busy : Refused::no;
}

void Run::submit(const CallPtr &call) {
    if (const Refused why = check(); why != Refused::no) {
        call->finish(why);
        return;
    }
    if (RequestPort *port = request_port()) {
        port->add(call);
        return;
    }
    requests_.push_back(call);
    stir_.set();
}

void Run::refuse_waiting(Refused why) {
    if (RequestPort *port = request_port()) {
        port->refuse_waiting(why);
    }
    for (const CallPtr &call : std::exchange(requests_, {})) {
        call->finish(why);
    }
}

bool Run::deliver(Event event) {
    if (event.is_repeat && watches_reports_ && running_.empty() && ticks_.is_idle(loop_.now_ms())) {
        return true;
    }
    const size_t most = is_frozen() || is_closing() ? limits::pod_held_events : limits::pod_event_queue;
    if (ended_ || stopping_ || !takes_events() || events_.size() >= most ||
        !memory::has_room(memory::Work::queues, event.payload.size())) {
        return false;
    }
    events_.push_back(std::move(event));
    stir_.set();
    return true;
}

bool Run::announce_stop() {
    if (stop_call_ == StopCall::none && pod_ && pod_->takes_stop()) {
        stop_call_ = StopCall::due;
        stir_.set();
    }
    return stop_call_ != StopCall::none;
}

void Run::stop() {
    announce_stop();
    stopping_ = true;
    drop_report();
    refuse_waiting(Refused::not_delivered);
    stir_.set();
}

bool Run::can_lose_memory() const {
    return has_begun() && !ended_ && !has_lost_memory_ && !is_frozen() && holders_ == 0 &&
           (running_.empty() || is_waiting_);
}

void Run::lose_memory() {
    instance_.give_memory();
    has_lost_memory_ = interrupted_ = true;
    stir_.set();
}

void Run::interrupt() {
    interrupted_ = true;
    stir_.set();
}

// --- calls

bool Run::is_allowed() {
    if (settings_.is_guarded && !node_.lease_is_fresh()) {
        holders_ = uint8_t(holders_ | fence);
    }
    return holders_ == 0 || owes_response() || owes_stop_call();
}

// Until something may have changed.
async::Task<void> Run::pause() {
    stir_.clear();
    has_just_ticked_ = false;
    const uint64_t now = loop_.now_ms();
    if (settings_.tick_ms == 0 || is_frozen()) {
        co_await stir_.wait();
    } else if (const uint64_t due = ticks_.due_ms(); due > now) {
        const bool polls = !are_inputs_settled_ && signals_ != nullptr && signals_->records_edges();
        const uint64_t until = polls ? std::min(due, now + hardware::edge_poll_ms) : due;
        co_await async::wait_for(loop_, stir_, until - now);
    }
}

// Held events first, then ticks, then requests and events in turn. One of those goes between two ticks, so
// that a tick which is always due cannot starve them.
Run::Next Run::pick() const {
    if (owes_stop_call() && !owes_response()) {
        return Next::stop;
    }
    if (first_events_ != 0 && !events_.empty()) {
        return Next::event;
    }
    const bool yields = has_just_ticked_ && !(requests_.empty() && events_.empty());
    if (settings_.tick_ms != 0 && ticks_.due_ms() <= loop_.now_ms() && !yields) {
        return Next::tick;
    }
    if (!requests_.empty() && !(events_turn_ && !events_.empty())) {
        return Next::request;
    }
    return events_.empty() ? Next::nothing : Next::event;
}

// Whether the next step of `live` is certain to wait.
bool Run::is_idle() const {
    const bool is_undisturbed = holders_ == 0 && !stopping_ && !has_lost_memory_;
    const bool may_have_news = signals_ != nullptr || sockets_ != nullptr || !open_calls_.empty();
    return is_undisturbed && !may_have_news && pick() == Next::nothing;
}

// Goes on with a call until it ends.
async::Task<Run::Progress> Run::finish(Progress progress) {
    used_us_ = 0;
    failed_calls_ = 0;
    if (platform::VirtualTime *time = platform::virtual_time(); time != nullptr && !time->admits_call()) {
        time->fail(platform::VirtualTime::Fault::calls, (*settings_.object)->name());
    }
    StallTimer stall(*this);
    while (true) {
        const uint64_t here = now_us() - slice_began_us_;
        used_us_ += here;
        spent_ns_ += here * 1000;
        if (progress != Progress::waits) {
            co_return progress;
        }
        watch_for_stall(stall);
        Wish wish = pod_->wish();
        // A sleep counts against the budget, or a handler that sleeps in a loop would never end. So does any
        // wait of one that keeps repeating a failed HTTP call.
        is_sleeping_ = wish.kind == Wish::Kind::time || wish.kind == Wish::Kind::message;
        const bool is_retry = failed_calls_ >= limits::pod_failed_calls && wish.kind != Wish::Kind::turn;
        const bool counts = (is_sleeping_ || is_retry) && settings_.budget_ms != 0 && entry_point().empty();
        if (counts) {
            const uint64_t left_ms = time_between(used_us_ / 1000, settings_.budget_ms);
            wish.ms = uint32_t(std::min<uint64_t>(wish.ms, left_ms));
        }
        slice_began_us_ = now_us();
        Outcome outcome;
        std::string body;
        is_waiting_ = wish.kind != Wish::Kind::answer && wish.kind != Wish::Kind::device;
        const bool goes_on = co_await wait_for(wish, outcome, body);
        is_waiting_ = is_sleeping_ = false;
        used_us_ += counts ? now_us() - slice_began_us_ : 0;
        slice_began_us_ = now_us();
        if (goes_on && counts && used_us_ >= settings_.budget_ms * 1000) {
            progress = pod_->stop(Trap::deadline);
        } else {
            progress = goes_on ? pod_->go_on(outcome) : pod_->stop(Trap::interrupted);
        }
    }
}

async::Task<void> Run::serve_one(std::optional<Exit> &exit) {
    const Next next = pick();
    begin_call(next);
    Progress progress = Progress::done;
    slice_began_us_ = now_us();
    if (next == Next::event) {
        const Event event = std::move(events_.front());
        events_.pop_front();
        first_events_ -= first_events_ != 0;
        events_turn_ = false;
        running_ = "k32_event";
        progress = pod_->event(event.topic, as_bytes(event.payload));
        progress = co_await finish(progress);
    } else if (next == Next::stop) {
        stop_call_ = StopCall::made;
        running_ = "k32_stop";
        progress = pod_->before_stop();
        progress = co_await finish(progress);
    } else if (next == Next::tick) {
        running_ = "k32_tick";
        progress = pod_->tick();
        progress = co_await finish(progress);
        const uint32_t again = pod_->next_tick_ms();
        has_caught_up_ = has_caught_up_ || again == 0;
        if (again != 0) {
            ticks_.start(loop_.now_ms() + again, again);
        }
        if (progress == Progress::done && has_hint_ && report_.needs_response()) {
            progress = co_await request_report();
        }
    } else {
        served_ = requests_.front();
        requests_.pop_front();
        if (served_->is_abandoned()) { // nobody waits for it any more
            served_->finish(Refused::not_delivered);
            served_.reset();
            co_return;
        }
        events_turn_ = true;
        running_ = "k32_handle";
        if (served_->method != "GET") {
            report_.note_change();
        }
        progress = pod_->handle(served_->request(), *served_);
        progress = co_await finish(progress);
        if (!has_hint_ || served_->request().method != "GET") {
            advance_serial();
        }
        if (progress == Progress::failed && served_->status == 0) {
            served_->failed_status = pod_->trap() == Trap::deadline ? 504 : 502;
            served_->cause = exit_of(progress, false).message;
            served_->finish(Refused::call_failed);
        } else {
            served_->finish(served_->status == 0 ? Refused::not_delivered : Refused::no);
        }
        served_.reset();
    }
    running_ = {};
    settle_report(next);
    if (progress == Progress::ended || progress == Progress::failed) {
        exit = exit_of(progress);
    }
}

// Up to the first request. An entry point runs to its end here. `exit` is set if the run has ended.
async::Task<void> Run::begin(std::optional<Exit> &exit) {
    if constexpr (platform::has_virtual_time) {
        const platform::VirtualTime *time = platform::virtual_time();
        for (bool waits = time != nullptr; waits; waits = time->holds_pods() && !stopping_) {
            co_await loop_.sleep(limits::virtual_start_step_ms -
                                 loop_.now_ms() % limits::virtual_start_step_ms);
        }
    }
    while (!is_allowed() && !stopping_) { // not for the next tick: the pod has none yet
        stir_.clear();
        co_await stir_.wait();
    }
    if (stopping_) {
        co_return;
    }
    running_ = settings_.restored ? "k32_restored" : "k32_init";
    leave_freeze();
    slice_began_us_ = now_us();
    Progress progress = Progress::done;
    if (instance_.paused()) {
        progress = co_await finish(Progress::waits);
        slice_began_us_ = now_us();
    }
    if (progress == Progress::done) {
        progress = pod_->begin();
        progress = co_await finish(progress);
    }
    if (progress == Progress::done && !entry_point().empty()) {
        running_ = entry_point();
        begun_.set();
        slice_began_us_ = now_us();
        progress = pod_->run();
        progress = co_await finish(progress); // never done
    }
    if (progress != Progress::done) {
        exit = exit_of(progress);
        co_return;
    }
    running_ = {};
    tick_in(0);
    begun_.set();
    if (settings_.restored) {
        hold(start);
    }
}

Exit Run::end(std::optional<Exit> &exit) {
    if (!exit) {
        exit =
            has_lost_memory_ ? exit_of(Progress::failed) : Exit{std::string(text::reasons::completed.text)};
    }
    ended_ = true;
    drop_report();
    release_outputs();
    running_ = {};
    refuse_waiting(Refused::not_delivered);
    sockets_.reset();
    open_calls_.clear();
    rest_.set();
    return std::move(*exit);
}

// Its frame stays as long as the pod, so it has few locals.
async::Task<Exit> Run::live() {
    std::optional<Exit> exit;
    co_await begin(exit);
    while (!exit && (!stopping_ || owes_response() || owes_stop_call()) && !has_lost_memory_) {
        if (holders_ != 0 && !owes_response() && !owes_stop_call()) {
            enter_freeze();
        }
        if (!is_frozen()) {
            follow_inputs();
        }
        if (is_frozen() || pick() == Next::nothing || !is_allowed()) {
            co_await pause();
            continue;
        }
        co_await serve_one(exit);
        if (!exit && !is_idle()) { // an idle pod yields in `pause`, without a further turn of the loop
            co_await loop_.turn_of_others();
        }
    }
    co_return end(exit);
}

} // namespace kube32::kubelet
