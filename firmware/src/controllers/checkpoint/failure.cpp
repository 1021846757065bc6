#include "kube32/controllers/checkpoint/failure.hpp"

#include "kube32/api/nodes/queries.hpp"
#include "kube32/generated/messages.hpp"

namespace kube32::controllers {

using namespace api;

Failure blocked(const Value &blockers, uint32_t code) {
    return Failure(code, say(text::failures::blocked, blockers.size(), join(blockers, ", ")))
        .with_details(blockers);
}

Value blockers_in(const Failure &failure) {
    return failure.code() >= step::failed ? failure.status().take("details") : Value();
}

bool is_temporary(const Failure &failure) {
    return failure.code() == NodeQueries::pending || failure.code() == 429 || failure.code() / 100 == 5;
}

bool is_outdated(const Failure &failure) {
    return failure.code() == 404 || failure.code() == 409;
}

Value failed_status(const Failure &failure) {
    return make_json(
        "{phase:'Failed',message:$,reason:?,blockers:$}",
        failure.code() >= step::failed ? cat(failure.message()) : say(text::failures::api, failure.message()),
        failure.code() >= step::failed ? failure.reason() : std::string_view(), blockers_in(failure));
}

} // namespace kube32::controllers
