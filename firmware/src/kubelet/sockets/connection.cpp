#include "connection.hpp"

namespace kube32::kubelet {

int32_t Connection::status() const {
    if (error_ != 0) {
        return error_;
    }
    return (is_readable() ? abi::K32_NET_READABLE : 0) | (is_writable() ? abi::K32_NET_WRITABLE : 0);
}

void Connection::refresh() {
    if (context_ == nullptr) {
        return;
    }
    const int32_t before = std::exchange(last_status_, status());
    if ((last_status_ & ~before) != 0) {
        context_->wake();
    }
}

void Connection::fail(int32_t error) {
    error_ = error_ != 0 ? error_ : error;
    refresh();
}

} // namespace kube32::kubelet
