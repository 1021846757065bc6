// Clang 14 does not instantiate a coroutine's end if its first `co_await` is in a discarded `if constexpr`
// branch, as in ControlPlaneStorage::open on a board without a card slot.
#include "node/control_plane_storage.hpp"

namespace kube32::async::detail {

using StoragePromise = Promise<Result<std::unique_ptr<node::ControlPlaneStorage>>>;
template void PromiseBase::End::await_suspend(std::coroutine_handle<StoragePromise>) const noexcept;

} // namespace kube32::async::detail
