// The node of a session's pod: time stands where the commands put it, nothing is random, and everything that
// the pod says is kept.
#pragma once

#include "kube32/wasm/memory_volume.hpp"
#include "kube32/wasm/pod.hpp"
#include "kube32/wasm/state.hpp"

namespace kube32::core {

class SessionNode final : public wasm::PodServices, public wasm::Carried, public wasm::Client {
  public:
    static constexpr std::string_view space = "default";
    // A call has run too long when it has looked at the clock `most_looks` times. After each `slice` looks it
    // lets others run first; 0: never. Without `claim` the pod has no files.
    SessionNode(uint32_t most_looks, uint32_t slice, bool claim);

    // What commands set.
    void grant(std::string_view names); // with commas between them, or "all"
    void set_env(std::string name, std::string value);
    void add_argument(std::string word) { arguments_.push_back(std::move(word)); }
    void set_time_ms(uint64_t ms) { time_us_ = 1000 * ms; }
    void set_unix_ms(uint64_t ms) { wall_ms_ = ms; }
    void set_reader(uint32_t bytes) { reads_ = bytes; }
    void pass_ms(uint32_t ms) { time_us_ += 1000 * uint64_t(ms); }
    void begin_call() { looks_ = 0; }
    void client_reads() { unread_ = 0; }
    void begin_response();
    wasm::MemoryVolume &volume() { return volume_; }
    wasm::ChannelHub &hub() { return hub_; }
    // What the pod logged and published since the last time.
    std::string said() { return std::exchange(said_, {}); }
    // "response STATUS BODY NAME=VALUE ..." as the client has it now.
    std::string response() const;

    void log(std::string_view line) override;
    uint64_t time_us() override { return time_us_; }
    uint64_t unix_ms() override { return wall_ms_; }
    uint32_t random() override;
    std::optional<std::string_view> env(std::string_view name) override;
    std::optional<wasm::JoinedString> argument(uint32_t index) override;
    std::optional<wasm::JoinedString> variable(uint32_t index) override;
    bool has(abi::Grant grant) override { return granted_ >> unsigned(grant) & 1; }
    int32_t publish(std::string_view topic, Bytes payload) override;
    wasm::ChannelTable &channels() override { return channels_; }
    wasm::FileTable &files() override { return files_; }
    wasm::Trap poll() override;

    void head(uint32_t status, const wasm::ResponseHeaders &headers) override;
    int32_t body(Bytes piece) override;
    void end() override {}
    void answer(uint32_t status, std::string_view body) override;

    uint64_t pod_time_ms() const override { return time_us_ / 1000; }
    uint64_t unix_time_ms() const override { return unix_; }
    uint32_t channels() const override { return channels_.count(); }
    uint32_t channel_handle(uint32_t place) const override { return channels_.handle(place); }
    std::string_view channel_name(uint32_t place) const override { return channels_.name(place); }
    uint32_t events() const override { return uint32_t(events_.size()); }
    std::string_view event_topic(uint32_t place) const override { return events_[place].first; }
    Bytes event_payload(uint32_t place) const override { return as_bytes(events_[place].second); }
    void set_times(uint64_t pod_ms, uint64_t unix_ms) override;
    void open_channel(uint32_t handle, std::string_view name) override { channels_.reopen(handle, name); }
    void add_event(std::string_view topic, Bytes payload) override;

  private:
    const uint32_t most_looks_;
    const uint32_t slice_;
    uint32_t looks_ = 0;
    uint64_t time_us_ = 0;
    uint64_t wall_ms_ = 0; // the wall clock
    uint64_t unix_ = 0;    // of the snapshot
    uint64_t seed_ = 1;
    uint64_t granted_ = 1; // bits; the grant `none` is always there
    uint32_t reads_ = ~uint32_t(0);
    uint32_t unread_ = 0;
    uint32_t status_ = 0;
    wasm::ResponseHeaders headers_;
    std::string body_;
    std::string said_;
    std::vector<std::string> arguments_;
    std::vector<std::pair<std::string, std::string>> env_;
    std::vector<std::pair<std::string, std::string>> events_;
    wasm::ChannelHub hub_;
    wasm::ChannelTable channels_;
    wasm::MemoryVolume volume_;
    wasm::FileTable files_;
};

} // namespace kube32::core
