// The layout of a node's storage, which is that of kube32-sim's --storage: kube32/images has modules and
// their assets, kube32/blobs read-only files, and kube32/volumes the data of claims.
#pragma once

#include "../config.hpp"

#include "kube32/hardware/card.hpp"
#include "kube32/json/text.hpp"

namespace kube32::kubelet::storage {

// Whether it consists of names of letters, digits, ".", "_" and "-", other than "." and "..", with "/"
// between.
bool is_plain_path(std::string_view path);
// Whether a path of the storage API is below the directory of PVCs, or of the files that deploy sets aside.
bool is_for_volumes(std::string_view path);
// Such a path may have every name that a pod can create.
bool is_volume_path(std::string_view path);
// The name of an image's directory of assets: the last part of the image's name, without its tag.
std::string_view bundle_name(std::string_view image);
// For an error of the card.
std::string cause_of(const hardware::Card &card, int32_t error);

// Whether the volume is kept on the node's storage.
inline bool is_stored(JsonView volume) {
    return volume["persistentVolumeClaim"] || volume["ephemeral"] || volume["csi"] || volume["flexVolume"];
}
// The directory of such a volume, or of its `sub_path`. It is created if it is missing.
async::Task<std::string> directory_of(hardware::Card &card, const client::Object &pod, JsonView volume,
                                      const std::string &sub_path, ConfigSource &source, Obstacle &obstacle);

async::Task<bool> has_assets(hardware::Card &card, std::string_view bundle);
// Writes the member `assets`: the bundles that have files.
async::Task<void> put_bundles(hardware::Card &card, JsonText &text);

// Copies the module of wasm://sd/NAME[:TAG] into the node's module folder, where it can be mapped. An empty
// `digest` is filled in. Nothing happens if the card has no such file, or one with another digest.
async::Task<Error> cache_module(hardware::Card &card, std::string_view image, const std::string &folder,
                                std::string &digest);

} // namespace kube32::kubelet::storage
