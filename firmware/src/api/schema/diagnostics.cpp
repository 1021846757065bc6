#include "kube32/api/schema/diagnostics.hpp"

#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_admission.hpp"

namespace kube32::api {

void Diagnostics::add(Arg item) {
    count_++;
    if (bytes_ < limits::cluster_diagnostic_bytes) {
        bytes_ += kept_.push(item).dump_size();
    }
}

std::string Diagnostics::omitted() const {
    const size_t missing = count_ - kept_.size();
    return missing ? say(text::admission::omitted, missing) : std::string();
}

void Diagnostics::append_to(Value &list) const {
    for (const Value &item : kept_) {
        list.push(item);
    }
    if (const std::string more = omitted(); !more.empty()) {
        list.push(more);
    }
}

} // namespace kube32::api
