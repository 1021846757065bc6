// What a node and a pod's calls exchange: the node's services, a request and its client, what a paused call
// waits for.
#pragma once

#include "kube32/generated/abi.hpp"
#include "kube32/wasm/channels.hpp"
#include "kube32/wasm/files.hpp"
#include "kube32/wasm/trap.hpp"

#include <array>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kube32::wasm {

// A request for k32_handle. `target` is the request target as it arrived.
struct RequestHeader {
    std::string_view name;
    std::string_view value;
};
struct Request {
    std::string_view method;
    std::string_view target;
    std::span<const RequestHeader> headers;
    Bytes body;
};

using ResponseHeaders = std::vector<std::pair<std::string, std::string>>;

// Who gets the response, while the pod makes it: one head, the body in pieces, one end. Headers are as the
// pod set them; those that frame a body or belong to a connection are the node's to leave out.
class Client {
  public:
    virtual ~Client() = default;
    virtual void head(uint32_t status, const ResponseHeaders &headers) = 0;
    // How many of the bytes were taken: fewer than there are when the client has to read first. Below zero
    // when nobody reads any more.
    virtual int32_t body(Bytes piece) = 0;
    virtual void end() = 0;
    // Instead of `end`: the rest of the body does not come.
    virtual void cut_off() { end(); }
    // The node's answer in the place of the pod, which made none.
    virtual void answer(uint32_t status, std::string_view body) = 0;
};

// Responds to a request that exceeds the pod's limit of `most_bytes`.
void refuse_as_too_large(Client &client, uint32_t most_bytes);

// A call of k32_http_call. Everything leads into the pod's memory and holds until the call goes on.
struct ServiceCall {
    std::string_view method;
    std::string_view url;     // without a fragment
    std::string_view headers; // lines "Name: value"
    Bytes body;
    uint32_t capacity = 0;  // how much of the answer's body the pod takes
    std::string_view chain; // the pods that the request came through which is served now
};

// The arguments of k32_http_open. They lead into the pod's memory, and hold until the function returns.
struct CallStart {
    ServiceCall call;
    Bytes roots;
    int32_t body_bytes = 0; // -1: unknown
    uint32_t timeout_ms = 0;
    uint32_t flags = 0;
};

struct DeviceCall;
class PodSockets;

// What a paused call waits for.
struct Wish {
    enum class Kind : uint8_t {
        turn,    // others run first: it may go on at any time
        time,    // `ms` to pass
        message, // one in the channel `channel`, `ms` at most
        room,    // the client to read what it has got
        answer,  // that of `call`, `ms` at most
        device,  // the end of what `call_device` has begun
        news,    // an open call to advance, `ms` at most
    };
    Kind kind = Kind::turn;
    uint32_t ms = 0;
    uint32_t channel = 0;
    ServiceCall call;
    uint32_t random_bytes = 0; // with turn: how many random_get has written so far
};

// What became of a wish. `late`: its time was over, or the client has gone. `status` (or an error of the ABI)
// and `body` answer a call.
struct Outcome {
    bool late = false;
    int32_t status = 0;
    Bytes body;
};

// A string in parts, such as NAME, = and VALUE, so that it needs no copy on the heap.
struct JoinedString {
    std::array<std::string_view, 3> parts;
    // With the 0 byte that ends it.
    uint32_t size() const { return uint32_t(parts[0].size() + parts[1].size() + parts[2].size() + 1); }
};

// What the node offers to one pod. Called on the pod's thread; nothing here blocks.
class PodServices {
  public:
    virtual ~PodServices() = default;
    // What the pod logs at once, cut to the contract's length, without line ends behind it.
    virtual void log(std::string_view line) = 0;
    // The pod's clock: carried by snapshots, never backward, still while frozen.
    virtual uint64_t time_us() = 0;
    // 0 when the wall clock is unset.
    virtual uint64_t unix_ms() = 0;
    virtual uint32_t random() = 0;
    virtual std::optional<std::string_view> env(std::string_view name) = 0;
    // The present value of the annotation kube32.io/guards.
    virtual std::string guards() { return {}; }
    // Whether `idle_until` has an effect.
    virtual bool skips_ticks() { return false; }
    // As k32_idle_until and k32_pod_serial.
    virtual void idle_until(uint32_t) {}
    virtual int32_t pod_serial(std::string_view) { return 0; }
    // For WASI: an entry of argv, and of the environment sorted by name. Nothing past the last.
    virtual std::optional<JoinedString> argument(uint32_t) { return std::nullopt; }
    virtual std::optional<JoinedString> variable(uint32_t) { return std::nullopt; }
    virtual bool has(abi::Grant grant) = 0;
    // What it gets is within the contract's sizes. 0, or an error of the ABI.
    virtual int32_t publish(std::string_view topic, Bytes payload) = 0;
    virtual ChannelTable &channels() = 0;
    virtual FileTable &files() = 0;
    // Null for a container without sockets.
    virtual PodSockets *sockets() { return nullptr; }
    // The calls of k32_http_open, with the results of the host functions.
    virtual int32_t open_call(uint32_t, const CallStart &) { return abi::K32_ERR_NOTSUP; }
    virtual int32_t send_to_call(uint32_t, Bytes) { return abi::K32_ERR_CONNRESET; }
    virtual int32_t receive_from_call(uint32_t, MutableBytes, uint32_t) { return abi::K32_ERR_CONNRESET; }
    // Whether it has not advanced since it gave K32_ERR_AGAIN.
    virtual bool is_call_stalled(uint32_t) { return false; }
    virtual void close_call(uint32_t) {}
    // The workload's saved state. 0, or an error of the ABI.
    virtual int32_t save_state(Bytes) { return abi::K32_ERR_NODEV; }
    virtual int32_t load_state(std::string &) { return abi::K32_ERR_NODEV; }
    // The largest block of a request.
    virtual uint32_t request_bytes() { return abi::request_bytes; }
    // Nothing if the sensor fails.
    virtual std::optional<int32_t> chip_milli_degrees() { return abi::chip_milli_degrees; }
    virtual bool has_device(abi::Grant) { return false; }
    // The result of a call to a device that the node has; nothing if the call must wait.
    virtual std::optional<int32_t> call_device(const DeviceCall &) { return abi::K32_ERR_NODEV; }
    // Whether a file, asset or blob function is for the node's storage. Then it has begun, and the call must
    // wait as for a device. The other arguments are its checked paths, if it has any.
    virtual bool call_storage(const DeviceCall &, std::string_view, std::string_view) { return false; }
    // A write has found the volume of this mount nine tenths full.
    virtual void note_nearly_full(const Mount &) {}
    // Looked at every some thousand loop heads and calls: deadline or interrupted end the call, paused lets
    // others run first.
    virtual Trap poll() = 0;
};

} // namespace kube32::wasm
