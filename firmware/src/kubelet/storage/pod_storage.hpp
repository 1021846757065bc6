// The host functions of one container that use the card: files of its claims, assets and blobs.
#pragma once

#include "../call.hpp"

#include "kube32/hardware/card.hpp"
#include "kube32/wasm/device_call.hpp"
#include "kube32/wasm/pod.hpp"

namespace kube32::kubelet {

class PodStorage {
  public:
    // `blob_names` is the pod's annotation kube32.io/blobs.
    PodStorage(async::Loop &loop, hardware::Card &card, std::string_view image, std::string blob_names);
    ~PodStorage();

    bool has_card() const { return card_.is_mounted() && !card_.is_flash(); }
    // The task that yields the call's result; nothing if the call is not about the card. The arguments of
    // file and asset functions have been checked, and `path` and `target` are their paths, if they have any.
    std::optional<async::Task<int32_t>> start(const wasm::DeviceCall &call, std::string_view path,
                                              std::string_view target, wasm::PodHost &host);

  private:
    using Place = wasm::FileTable::Place;
    static std::string card_path(const Place &place);
    static wasm::FileKind kind_of(int32_t size);

    async::Task<int32_t> open(wasm::FileTable &files, std::string path, uint32_t flags);
    async::Task<int32_t> inspect(Place place, wasm::DeviceCall call);
    async::Task<int32_t> list(std::string path, wasm::DeviceCall call);
    async::Task<int32_t> remove(wasm::FileTable &files, Place place, bool may_be_open);
    async::Task<int32_t> make_directory(Place place);
    async::Task<int32_t> rename(wasm::FileTable &files, Place from, Place to, size_t spare_bytes);
    async::Task<int32_t> use_descriptor(wasm::PodServices &services, wasm::DeviceCall call);
    int32_t close(wasm::FileTable &files, uint32_t descriptor);
    async::Task<int32_t> read(const std::string &path, uint32_t at, MutableBytes into);
    async::Task<int32_t> open_blob(wasm::DeviceCall call);
    async::Task<int32_t> use_blob(wasm::DeviceCall call);
    async::Task<int32_t> respond_with_asset(wasm::PodHost &host, std::string name, uint32_t status);
    async::Task<int32_t> send_file(const std::string &path, wasm::Client &client);

    async::Loop &loop_;
    hardware::Card &card_;
    const std::string bundle_;
    std::string blob_names_;
    std::array<std::string, abi::K32_BLOB_MAX_OPEN> blobs_; // paths, by handle
    std::vector<std::string> written_;                      // paths of the files that are open for writing
};

} // namespace kube32::kubelet
