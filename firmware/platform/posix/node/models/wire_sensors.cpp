// DS18B20, DHT22, DHT11 and HX711.
#include "sensor.hpp"

#include <algorithm>
#include <cmath>

namespace kube32::hardware::models {

namespace {

// Sets the last byte to the CRC of the others.
void seal(MutableBytes data) {
    uint8_t crc = 0;
    for (const uint8_t byte : data.first(data.size() - 1)) {
        crc ^= byte;
        for (int i = 0; i < 8; i++) {
            crc = uint8_t(crc >> 1 ^ ((crc & 1) != 0 ? 0x8C : 0));
        }
    }
    data.back() = crc;
}

bool bit_at(Bytes data, size_t index) {
    return (data[index / 8] >> index % 8 & 1) != 0;
}

class Ds18b20 final : public WireSensor {
  public:
    explicit Ds18b20(uint8_t serial) : WireSensor(0) {
        rom_[1] -= serial;
        seal(rom_);
    }

    std::vector<uint16_t> respond(uint32_t start_us) override {
        if (start_us < 480) {
            return {};
        }
        enter(Phase::rom);
        return {30, 120};
    }

    bool slot(bool bit) override {
        finish();
        if (sent_ < 8 * reply_.size()) {
            return bit_at(reply_, sent_++) && bit;
        }
        if (phase_ == Phase::ignore || phase_ == Phase::convert) {
            return bit && (phase_ == Phase::ignore || !done_ms_);
        }
        if (phase_ == Phase::search) {
            return search(bit);
        }
        received_ |= uint64_t(bit) << count_++;
        if (count_ == (phase_ == Phase::match ? 64 : phase_ == Phase::write ? 24 : 8)) {
            receive(received_);
        }
        return bit;
    }

  private:
    enum class Phase : uint8_t { ignore, rom, match, search, function, write, convert };

    void enter(Phase phase, Bytes reply = {}) {
        phase_ = phase;
        received_ = count_ = sent_ = 0;
        reply_.assign(reply.begin(), reply.end());
        corrupt(reply_);
    }

    bool search(bool bit) {
        const size_t index = count_ / 3, part = count_ % 3;
        const bool own = bit_at(rom_, index);
        count_++;
        if (part < 2) {
            return bit && own != (part == 1);
        }
        if (bit != own || index == 63) {
            enter(bit == own ? Phase::function : Phase::ignore);
        }
        return bit;
    }

    void receive(uint64_t data) {
        if (phase_ == Phase::match) {
            enter(data == load_le<uint64_t>(rom_.data()) ? Phase::function : Phase::ignore);
        } else if (phase_ == Phase::write) {
            store_le<uint16_t>(&scratchpad_[2], uint16_t(data));
            scratchpad_[4] = uint8_t((data >> 16 & 0x60) | 0x1F);
            enter(Phase::ignore);
        } else if (phase_ == Phase::rom && data == 0x33) {
            enter(Phase::function, rom_);
        } else if (phase_ == Phase::rom) {
            enter(data == 0xCC   ? Phase::function
                  : data == 0x55 ? Phase::match
                  : data == 0xF0 ? Phase::search
                                 : Phase::ignore);
        } else if (data == 0x44) {
            done_ms_ = now_ms_ + 750.0 / step();
            enter(Phase::convert);
        } else if (data == 0xBE) {
            seal(scratchpad_);
            enter(Phase::ignore, scratchpad_);
        } else {
            enter(data == 0x4E ? Phase::write : Phase::ignore);
        }
    }

    // The resolution, in sixteenths of a degree.
    int step() const { return 8 >> (scratchpad_[4] >> 5); }

    void finish() {
        if (done_ms_ && now_ms_ >= *done_ms_) {
            done_ms_.reset();
            const auto raw = uint16_t(int64_t(std::floor(value("temperature_c") * 16 + 0.5)) & -step());
            store_le<uint16_t>(scratchpad_.data(), raw);
            scratchpad_[6] = uint8_t(0x10 - raw % 16);
        }
    }

    std::array<uint8_t, 8> rom_{0x28, 0xFF, 0x64, 0x1E, 0x0F, 0x3A, 0x2B};
    std::array<uint8_t, 9> scratchpad_{0x50, 0x05, 0x4B, 0x46, 0x7F, 0xFF, 0x0C, 0x10};
    std::optional<double> done_ms_;
    Phase phase_ = Phase::ignore;
    uint64_t received_ = 0;
    size_t count_ = 0, sent_ = 0;
    std::vector<uint8_t> reply_;
};

class Dht final : public WireSensor {
  public:
    explicit Dht(bool is_dht11) : WireSensor(1000), is_dht11_(is_dht11) {}

    std::vector<uint16_t> respond(uint32_t start_us) override {
        if (start_us < (is_dht11_ ? 18000 : 800) || start_us > (is_dht11_ ? 30000 : 20000)) {
            return {};
        }
        deaf_until_ms_ = now_ms_ + 2000;
        std::array<uint8_t, 5> frame{};
        for (size_t i = 0; i < 4; i++) {
            frame[i] = uint8_t(data_ >> 8 * (3 - i));
            frame[4] += frame[i];
        }
        corrupt(frame);
        data_ = encode(value("temperature_c"), value("humidity_pct"));
        std::vector<uint16_t> durations{30, 80, 80, 50};
        for (size_t i = 0; i < 8 * frame.size(); i++) {
            durations.push_back(bit_at(frame, i ^ 7) ? 70 : 26);
            durations.push_back(50);
        }
        return durations;
    }

  private:
    uint32_t encode(double celsius, double humidity) const {
        const uint32_t tenths = counts(10 * std::abs(celsius), is_dht11_ ? 2559 : 0x7FFF);
        return is_dht11_
                   ? counts(humidity, 255) << 24 | tenths / 10 << 8 | tenths % 10 | (celsius < 0 ? 0x80 : 0)
                   : counts(10 * humidity, 0xFFFF) << 16 | tenths | (celsius < 0 ? 0x8000 : 0);
    }

    const bool is_dht11_;
    uint32_t data_ = 0;
};

class Hx711 final : public WireSensor {
  public:
    Hx711() : WireSensor(0), ready_ms_(now_ms_ + 400) {}

    std::vector<uint16_t> respond(uint32_t /*start_us*/) override { return {}; }

    std::optional<bool> clocked_level(uint32_t pulses) override {
        constexpr uint32_t bits = 24, sign = 1 << (bits - 1), counts_per_gram = 430;
        if (now_ms_ < ready_ms_) {
            return true;
        }
        if (pulses > bits) {
            ready_ms_ = now_ms_ + 100;
            return true;
        }
        const uint32_t sample = counts(value("weight_g") * counts_per_gram + sign, 2 * sign - 1) ^ sign;
        return (sample >> (bits - pulses) & 1) != 0;
    }

  private:
    double ready_ms_;
};

} // namespace

std::shared_ptr<WireSensor> make_wire_sensor(std::string_view model, uint8_t serial) {
    if (model == "hx711") {
        return std::make_shared<Hx711>();
    }
    if (model == "ds18b20") {
        return std::make_shared<Ds18b20>(serial);
    }
    return model == "dht11" || model == "dht22" ? std::make_shared<Dht>(model == "dht11") : nullptr;
}

} // namespace kube32::hardware::models
