// Tones and samples. Full volume is K32_SPEAKER_MAX_PCT of the range, which protects the speaker.
#include "speaker.hpp"

#include "gpio.hpp"

#include "kube32/base/time.hpp"

#include <algorithm>

namespace kube32::hardware {

namespace {

constexpr uint32_t linger_ms = 30, refill_ms = 4;
constexpr int8_t es8311_address = 0x18;
// Power on as a slave, clock from BCLK times 8, analog section, DAC, output driver, 0 dB, no equalizer.
constexpr uint8_t es8311_setup[] = {0x00, 0x80, 0x01, 0xB5, 0x02, 0x18, 0x0D, 0x01,
                                    0x12, 0x00, 0x13, 0x10, 0x32, 0xBF, 0x37, 0x08};

} // namespace

int16_t Speaker::Sound::at(uint32_t index) const {
    const int32_t gain = abi::K32_SPEAKER_MAX_PCT * int32_t(std::min<uint32_t>(percent, 100));
    if (samples != nullptr) {
        return int16_t(load_le<int16_t>(samples + 2 * index) * gain / 10000);
    }
    const uint32_t fade = std::min(tone_fade_samples, count / 2);
    const int32_t level =
        INT16_MAX * gain / 10000 * int32_t(std::min({fade, index, count - 1 - index})) / int32_t(fade);
    return int16_t(2 * index * hz / rate % 2 == 0 ? level : -level);
}

void Speaker::silence() {
    seam_.samples->close();
    rate_ = 0;
    is_configured_ = wiring_.chip != Chip::es8311;
    for (const int8_t pin : {wiring_.bclk, wiring_.data, wiring_.ws}) {
        drive(*seam_.pins, pin, false);
    }
}

async::Task<int32_t> Speaker::tone(uint32_t hz, uint32_t ms, uint32_t percent) {
    const uint32_t count = hz == 0 || percent == 0 ? 0 : std::min(ms, tone_max_ms) * (tone_rate / 1000);
    return output({nullptr, count, tone_rate, std::min(hz, tone_rate / 2), percent});
}

async::Task<int32_t> Speaker::play(Bytes samples, uint32_t rate, uint32_t percent) {
    return output({samples.data(), std::min(uint32_t(samples.size() / 2), rate), rate, 0, percent});
}

void Speaker::postpone_close() {
    drained_ms_ = loop_.now_ms() + SampleOut::buffers * SampleOut::buffer_samples * 1000 / rate_ + linger_ms;
}

async::Task<void> Speaker::close_when_drained() {
    while (rate_ != 0) {
        co_await loop_.sleep(linger_ms);
        const async::Turn::Taken turn = co_await turn_.take();
        if (loop_.now_ms() >= drained_ms_) {
            silence();
        }
    }
}

async::Task<int32_t> Speaker::open(uint32_t rate) {
    if (rate != rate_) {
        co_await loop_.sleep(uint32_t(time_between(loop_.now_ms(), drained_ms_)));
        silence();
        closer_.close();
        if (const int32_t error = seam_.samples->open(wiring_, rate)) {
            co_return error;
        }
        rate_ = rate;
        closer_.spawn(close_when_drained());
    }
    if (!is_configured_) {
        is_configured_ = co_await i2c_.configure(es8311_address, es8311_setup);
    }
    co_return is_configured_ ? 0 : int32_t(abi::K32_ERR_IO);
}

async::Task<int32_t> Speaker::output(Sound sound) {
    if (sound.count == 0) {
        co_return 0;
    }
    const auto turn = co_await async::within(loop_, speaker_wait_ms, turn_.take());
    if (!turn) {
        co_return abi::K32_ERR_BUSY;
    }
    int32_t result = co_await open(sound.rate);
    const uint32_t ms = sound.count * 1000 / sound.rate;
    const uint64_t end_ms = loop_.now_ms() + ms;
    // Whole buffers: ESP-IDF skips the rest of a partly written one while its ring is nearly empty.
    std::array<int16_t, SampleOut::buffer_samples> block;
    for (uint32_t done = 0, stalls = 0; done < sound.count && result >= 0; done += uint32_t(result)) {
        const uint32_t count = std::min(SampleOut::buffer_samples, sound.count - done);
        for (uint32_t i = 0; i < count; i++) {
            block[i] = sound.at(done + i);
        }
        result = seam_.samples->write(std::span(block).first(count));
        postpone_close();
        stalls = result == 0 ? stalls + 1 : 0;
        if (stalls > speaker_wait_ms / refill_ms) {
            co_return abi::K32_ERR_IO;
        }
        if (uint32_t(result) < count) {
            co_await loop_.sleep(refill_ms);
        }
    }
    if (result < 0 || sound.samples != nullptr) {
        co_return result < 0 ? result : int32_t(sound.count);
    }
    std::copy(tones_.begin() + 1, tones_.end(), tones_.begin());
    tones_.back() = {sound.hz, ms};
    tone_count_++;
    co_await loop_.sleep(uint32_t(time_between(loop_.now_ms(), end_ms)));
    co_return 0;
}

} // namespace kube32::hardware
