// One cure after the other.
#include "link.hpp"

#include "kube32/base/time.hpp"
#include "kube32/generated/limits.hpp"

namespace kube32::node {

Link::Cure Link::look(uint64_t now_ms, uint64_t heard_ms) {
    if (heard_ms != heard_ms_) {
        heard_ms_ = quiet_since_ms_ = heard_ms;
        cures_ = 0;
    }
    if (time_between(quiet_since_ms_, now_ms) < limits::board_silence_ms) {
        return Cure::none;
    }
    quiet_since_ms_ = now_ms;
    cures_++;
    return cures_ == 1                                   ? Cure::rejoin
           : cures_ <= 1 + limits::board_driver_restarts ? Cure::restart_driver
                                                         : Cure::restart_board;
}

} // namespace kube32::node
