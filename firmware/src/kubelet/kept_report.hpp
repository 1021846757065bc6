// Tells when the report of a built-in driver changes, so that rules need not poll it. `KeptReport` in
// host/kube32/kubelet/calls/kept_report.py gives the same results.
//
// A built-in driver that calls k32_idle_until in a tick also publishes in each tick that changes its report.
// An output's event lacks a part of that report, so the node requests the report when such an event repeats.
#pragma once

#include <cstdint>
#include <string_view>

namespace kube32::kubelet {

// The name of a driver's pod is that of its Device with this suffix.
inline constexpr std::string_view driver_suffix = "-driver";

// Continues a hash of a report, without the values of "at" and "uptime_ms". A new hash starts from 0.
uint64_t digest_of_report(std::string_view json, uint64_t digest = 0);

class KeptReport {
  public:
    // What the watchers of the Device must get: nothing, a tick, or an event.
    enum class News : uint8_t { none, tick, event };

    // It is 0 while the report is not kept, and during a call that has changed it.
    int32_t serial() const { return is_kept_ && !is_changing_ ? serial_ : 0; }
    bool is_kept() const { return is_kept_; }
    // Whether the node must request the report before the present tick ends.
    bool needs_response() const { return has_repeated_ && !is_changing_ && !are_events_whole_; }

    // Returns whether the event only repeats the previous one.
    bool note_event(std::string_view payload, bool is_in_tick);
    // The node has refused the last event, so the next one is no repetition.
    void forget_event() { event_digest_ = 0; }
    // The present call changes the report, or may do so.
    void note_change();
    void note_response(uint64_t digest);
    News end_call();
    // `first_serial` is used if the run has none yet.
    void keep(int32_t first_serial);
    // Returns whether the report was kept.
    bool drop();

  private:
    uint64_t event_digest_ = 0;
    uint64_t response_digest_ = 0; // 0 unless the node has requested the report since it changed
    int32_t serial_ = 0;
    bool is_kept_ = false;
    bool is_changing_ = false;      // the present call has changed the report
    bool has_repeated_ = false;     // the present call has repeated an event
    bool are_events_whole_ = false; // an event equals the report
};

} // namespace kube32::kubelet
