// The API's documents and the built-in drivers. A program for Linux contains this data. A chip keeps it
// outside its image, as node/image_data.hpp describes.
#pragma once

#include "kube32/api/status.hpp"
#include "kube32/base/array.hpp"
#include "kube32/base/bytes.hpp"

namespace kube32::platform {

// Returns false if a chip lacks the data.
bool read_image_data(size_t offset, MutableBytes into);

} // namespace kube32::platform

namespace kube32::api {

struct DataRange {
    uint32_t offset, bytes;
};

// Replaces the content of `into` with the range. The failure is 503 if the data or the memory is missing.
Failure read_image_data(DataRange range, Array<uint8_t> &into);

} // namespace kube32::api
