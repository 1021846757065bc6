// The values that workloads keep on this node with k32_state_save (docs/guide/storage.md#saved-state).
#pragma once

#include "kube32/async/signal.hpp"
#include "kube32/client/api.hpp"

#include <string>
#include <vector>

namespace kube32::kubelet {

class Registry;

// The content of a STATE section.
struct CarriedState {
    uint32_t generation = 0;
    std::string node;
    std::string value;
};

class SavedStates {
  public:
    // `on_listing` is set when `listing` changes.
    SavedStates(async::Loop &loop, std::string folder, async::Signal &on_listing);

    // These return 0 or an error of the pod ABI.
    int32_t load(const client::Object &pod, CarriedState &into) const;
    int32_t save(const client::Object &pod, Bytes value, bool is_stopping = false);
    // Stores the state that came with a snapshot, on the node named `here`.
    int32_t restore(const client::Object &pod, const CarriedState &state, std::string_view here);

    // How long a new pod must wait, so that it loads the value which an old pod has yet to write.
    uint32_t retry_wait_ms(const client::Object &pod) const;

    // The files of all workloads, including deleted ones, each with one record as kubelet.yaml describes it.
    std::vector<std::string> files() const;
    // Stores such a record. Returns 0 or an error of the pod ABI.
    int32_t put(std::string_view record);
    // Deletes the state of the workload with this path, if it has any. Returns 0 or an error of the pod ABI.
    int32_t remove(std::string_view path);

    bool is_empty() const { return count_ == 0; }
    // The Node's volumesInUse as JSON; empty if it has no entries.
    const std::string &listing() const { return listing_; }
    // Whether the Node has the present listing. The node's reporter sets it.
    bool is_reported = true;
    // Deletes the state of workloads that have not existed for a while.
    async::Task<void> collect(client::Api &api, const Registry &pods);

  private:
    // What is kept in RAM of a workload, and only while one of the times matters.
    struct Timers {
        size_t path_hash = 0;
        uint64_t retried_by_ms = 0;    // by when a pod has repeated a save that the write limit refused
        uint64_t budget_full_ms = 0;   // when a whole burst may be written again
        uint64_t missing_until_ms = 0; // the workload is gone, and its state is kept until then
    };
    Timers &timers_of(std::string_view path);
    // Frees space for another workload. False if no state belongs to a deleted workload.
    bool remove_orphan();
    std::string file_of(std::string_view path) const;
    int32_t write(std::string content, uint32_t generation, Bytes value);
    void list();

    async::Loop &loop_;
    const std::string folder_;
    async::Signal &on_listing_;
    std::string listing_;
    std::vector<Timers> timers_;
    size_t count_ = 0;
};

} // namespace kube32::kubelet
