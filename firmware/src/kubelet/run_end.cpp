// How a run ends, and in which words.
#include "run.hpp"

#include "words.hpp"

#include "kube32/generated/messages.hpp"
#include "kube32/wasm/places.hpp"

#include <algorithm>

namespace kube32::kubelet {

using namespace wasm;

namespace {

int32_t exit_code(Trap trap) {
    switch (trap) {
    case Trap::integer_overflow:
    case Trap::divide_by_zero:
    case Trap::conversion:
        return limits::pod_exit_arithmetic;
    case Trap::memory_bounds:
    case Trap::table_bounds:
    case Trap::stack:
    case Trap::null_element:
    case Trap::signature:
        return limits::pod_exit_memory;
    case Trap::deadline:
        return limits::pod_exit_budget;
    default:
        return limits::pod_exit_trap;
    }
}

} // namespace

// Where in its source the pod was. Who wrote it looks for its own functions, not for those of a library.
void Run::add_places(Exit &exit, Trap trap, std::string_view called) const {
    const std::vector<Place> places = places_of(instance_, trap);
    if (places.empty()) {
        return;
    }
    const auto own =
        std::find_if(places.begin(), places.end(), [](const Place &place) { return place.is_own; });
    const Place &first = own == places.end() ? places.front() : *own;
    const std::string where = first.function == called ? first.where : first.text();
    if (!where.empty()) {
        exit.message = words(text::statuses::trap_at, exit.message, where);
    }
    if (places.size() > 1) {
        for (const Place &place : places) {
            exit.places.push_back(place.text());
        }
    }
}

Exit Run::exit_of_start(const Error &error, Trap trap) const {
    constexpr std::string_view called = "(start)";
    Exit exit{std::string(text::reasons::trap.text), exit_code(trap),
              words(text::statuses::trap, error.text(), called)};
    if (trap != Trap::none) { // otherwise a segment did not fit, and no code has run
        add_places(exit, trap, called);
    }
    return exit;
}

Exit Run::exit_of(Progress progress, bool tells_where) const {
    if (has_lost_memory_) {
        return {std::string(text::reasons::out_of_memory.text), int32_t(limits::pod_exit_killed),
                std::string(text::statuses::out_of_memory.text)};
    }
    if (progress == Progress::ended) {
        const int32_t code = pod_->exit_code();
        if (code == 0) {
            return {std::string(text::reasons::completed.text)};
        }
        const bool returned = !entry_point().empty() && pod_->trap() != Trap::exited;
        return {std::string(text::reasons::error.text), code,
                returned ? words(text::statuses::returned, code) : words(text::statuses::exit, code), false,
                ErrorCause::exit_code};
    }
    const std::string_view why = pod_->error().text();
    const std::string_view called = pod_->called();
    if (settings_.restored && !has_begun()) {
        const std::string cause = words(text::refusals::restored_trap, why);
        return {std::string(text::reasons::restore_error.text), int32_t(limits::pod_exit_restore),
                words(text::refusals::prefix, cause), true,
                pod_->trap() == Trap::stack ? ErrorCause::node_limit : ErrorCause::restore_trapped};
    }
    if (pod_->error().kind() == ErrorKind::refused) {
        return {std::string(text::reasons::start_error.text), int32_t(limits::pod_exit_start),
                std::string(why)};
    }
    if (pod_->trap() == Trap::interrupted) {
        return {std::string(text::reasons::error.text), int32_t(limits::pod_exit_killed),
                words(text::statuses::interrupted, called)};
    }
    const std::string cause =
        pod_->trap() == Trap::deadline
            ? words(text::statuses::budget, called, static_cast<unsigned long long>(settings_.budget_ms))
            : words(text::statuses::trap, why, called);
    Exit exit{std::string(text::reasons::trap.text), exit_code(pod_->trap()), cause};
    if (tells_where) {
        add_places(exit, pod_->trap(), called);
    }
    return exit;
}

} // namespace kube32::kubelet
