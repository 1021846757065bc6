#include "kube32/api/data/image_data.hpp"

#include "kube32/generated/messages_image_data.hpp"

namespace kube32::api {

Failure read_image_data(DataRange range, Array<uint8_t> &into) {
    if (!into.resize(range.bytes)) {
        return out_of_memory();
    }
    if (!platform::read_image_data(range.offset, {into.data(), into.size()})) {
        return unavailable(text::image_data::missing);
    }
    return {};
}

} // namespace kube32::api
