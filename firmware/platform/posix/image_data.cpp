// A program for this machine contains its image's data.
#include "kube32/api/data/image_data.hpp"

#include <algorithm>

namespace kube32::platform {

namespace {
#include "kube32/generated/api_image_data_content.inc"
} // namespace

bool read_image_data(size_t offset, MutableBytes into) {
    std::copy_n(built_in_data + offset, into.size(), into.data());
    return true;
}

} // namespace kube32::platform
