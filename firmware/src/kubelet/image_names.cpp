// The list of image names, edited in place.
#include "image_names.hpp"

#include "kube32/generated/limits.hpp"

#include <algorithm>

namespace kube32::kubelet {

namespace {

constexpr size_t usual_image_line_bytes = 128;

std::string_view line_at(std::string_view lines, size_t at) {
    return lines.substr(at, lines.find('\n', at) + 1 - at);
}

std::string_view digest_in(std::string_view line) {
    return line.substr(0, line.find('"'));
}

template <class Matches> void erase_lines(std::string &lines, Matches matches) {
    for (size_t at = 0; at < lines.size();) {
        const std::string_view line = line_at(lines, at);
        if (matches(line)) {
            lines.erase(at, line.size());
        } else {
            at += line.size();
        }
    }
}

} // namespace

ImageNames::ImageNames() {
    lines_.reserve(size_t(std::max<uint64_t>(limits::node_images, limits::node_pods) + 1) *
                   usual_image_line_bytes);
}

void ImageNames::add(std::string_view digest, std::string_view quoted_image) {
    const std::string added = std::string(digest).append(quoted_image) + "\n";
    size_t names = 2; // the added one, and the digest itself
    erase_lines(lines_, [&](std::string_view line) {
        return line == added || (digest_in(line) == digest && ++names > limits::node_image_names);
    });
    lines_.insert(0, added);
}

void ImageNames::remove_if(const std::function<bool(std::string_view digest)> &is_gone) {
    erase_lines(lines_, [&](std::string_view line) { return is_gone(digest_in(line)); });
}

void ImageNames::write(std::string_view digest, JsonWriter &into) const {
    for (size_t at = 0; at < lines_.size();) {
        const std::string_view line = line_at(lines_, at);
        if (digest_in(line) == digest) {
            into.text(line.substr(digest.size(), line.size() - digest.size() - 1));
        }
        at += line.size();
    }
}

} // namespace kube32::kubelet
