// An ST7789 without a frame buffer: each drawing is rendered band by band into one DMA buffer.
#pragma once

#include "kube32/async/signal.hpp"
#include "kube32/hardware/seam.hpp"

namespace kube32::hardware {

struct Drawing {
    enum class Kind : uint8_t { bar, text, pixels, indexed };
    Kind kind = Kind::bar;
    int32_t x = 0, y = 0, width = 0, height = 0;
    uint16_t background = 0, foreground = 0;
    uint32_t length = 0; // of a bar's filled part, or of the text
    const uint8_t *data = nullptr;
    const uint8_t *palette = nullptr;

    static Drawing rectangle(int32_t x, int32_t y, int32_t width, int32_t height, uint32_t color);
    static Drawing text(int32_t x, int32_t y, std::string_view text, uint32_t foreground,
                        uint32_t background);
    uint16_t pixel(uint32_t column, uint32_t row) const;
};

class Display {
  public:
    Display(async::Loop &loop, const Seam &seam, const Layout::Display &wiring)
        : loop_(loop), seam_(seam), wiring_(wiring), turn_(loop) {}
    int32_t open();
    // Resets and configures the controller. Drawings wait for it.
    async::Task<void> start();
    // Clips at the edges. Drawings appear in the order of their calls.
    async::Task<int32_t> draw(Drawing drawing);
    async::Task<void> clear();

    int32_t width() const { return wiring_.size[0]; }
    int32_t height() const { return wiring_.size[1]; }
    // Counts the drawings.
    uint32_t version() const { return version_; }

  private:
    async::Task<int32_t> render(const Drawing &drawing);
    int32_t send_commands(Bytes script);
    int32_t send_band(const Drawing &drawing, int32_t left, int32_t right, int32_t top, int32_t bottom);
    async::Task<int32_t> wait_until_sent();

    async::Loop &loop_;
    const Seam &seam_;
    const Layout::Display &wiring_;
    async::Turn turn_;
    MutableBytes band_;
    int32_t error_ = 0; // of the start
    uint32_t version_ = 0;
};

} // namespace kube32::hardware
