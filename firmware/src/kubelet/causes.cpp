#include "causes.hpp"

#include "kube32/generated/messages_causes.hpp"

namespace kube32::kubelet {

std::string_view reported_name(ErrorCause cause) {
    switch (cause) {
    case ErrorCause::memory_limit:
        return text::causes::memory_limit.text;
    case ErrorCause::node_limit:
        return text::causes::node_limit.text;
    case ErrorCause::restore_trapped:
        return text::causes::restore_trapped.text;
    case ErrorCause::invalid_snapshot:
        return text::causes::invalid_snapshot.text;
    case ErrorCause::input_missing:
        return text::causes::input_missing.text;
    case ErrorCause::not_running:
        return text::causes::not_running.text;
    case ErrorCause::outbound_call:
        return text::causes::outbound_call.text;
    case ErrorCause::no_listener:
        return text::causes::no_listener.text;
    case ErrorCause::state_too_large:
        return text::causes::state_too_large.text;
    case ErrorCause::out_of_memory:
        return text::causes::out_of_memory.text;
    default:
        return {};
    }
}

} // namespace kube32::kubelet
