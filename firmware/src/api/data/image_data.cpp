#include "kube32/api/data/image_data.hpp"

#include "kube32/generated/messages_image_data.hpp"

#include <algorithm>

namespace kube32::api {

namespace {
#include "kube32/generated/api_image_data.inc"
} // namespace

Failure read_image_data(DataRange range, Array<uint8_t> &into) {
    if (!into.resize(range.bytes)) {
        return out_of_memory();
    }
    if constexpr (is_data_separate) {
        if (!platform::read_image_data(range.offset, {into.data(), into.size()})) {
            return unavailable(text::image_data::missing);
        }
    } else {
        std::copy_n(built_in_data + range.offset, range.bytes, into.data());
    }
    return {};
}

} // namespace kube32::api
