// An image file as the `storage` partition.
#pragma once

#include "kube32/hardware/flash_card.hpp"

namespace kube32::node {

class ImageCard final : public hardware::FlashCard {
  public:
    ImageCard(async::Loop &loop, Flash &image) : FlashCard(loop, image.image()), image_(image) {}

  private:
    Flash *flash() override { return &image_; }

    Flash &image_;
};

} // namespace kube32::node
