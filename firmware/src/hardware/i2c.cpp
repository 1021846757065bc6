// One job selects the channel, transfers and deselects, so pods that share a bus cannot interleave there.
#include "i2c.hpp"

#include "kube32/base/array.hpp"
#include "kube32/base/memory.hpp"

#include <algorithm>

namespace kube32::hardware {

class I2c::Job : public SlowJob {
  public:
    Job(I2c &owner, I2cDevice device)
        : bus_(*owner.seam_.i2c), open_mux_(owner.open_mux_[size_t(device.bus)]), device_(device) {}

    void work() override {
        result = deselect();
        if (result == 0 && device_.mux >= 0) {
            open_mux_ = uint8_t(device_.mux);
            result = select(uint8_t(1 << device_.channel));
        }
        if (result == 0) {
            result = exchange(bus_, device_);
        }
        if (result != abi::K32_ERR_TIMEOUT) {
            deselect();
        }
    }

    int32_t result = 0;

  private:
    virtual int32_t exchange(I2cBus &bus, I2cDevice device) = 0;

    int32_t select(uint8_t channels) {
        return bus_.transfer(uint32_t(device_.bus), open_mux_, {&channels, 1}, {});
    }
    int32_t deselect() {
        const int32_t error = open_mux_ == 0 ? 0 : select(0);
        if (error != 0 && error != abi::K32_ERR_NODEV) {
            return error;
        }
        open_mux_ = 0;
        return 0;
    }

    I2cBus &bus_;
    uint8_t &open_mux_;
    const I2cDevice device_;
};

class I2c::Transfer final : public Job {
  public:
    Transfer(I2c &owner, I2cDevice device, size_t written) : Job(owner, device), written_(written) {}

    Array<uint8_t> data; // what is written, then what is read

  private:
    int32_t exchange(I2cBus &bus, I2cDevice device) override {
        const MutableBytes all(data.data(), data.size());
        return bus.transfer(uint32_t(device.bus), uint8_t(device.address), all.first(written_),
                            all.subspan(written_));
    }

    const size_t written_;
};

class I2c::Scan final : public Job {
  public:
    Scan(I2c &owner, I2cDevice route, BusSettings settings)
        : Job(owner, route), pins_(*owner.seam_.pins), settings_(settings) {}

    I2cAddresses found;

  private:
    int32_t exchange(I2cBus &bus, I2cDevice route) override {
        constexpr uint32_t rise_us = 50; // with only the internal pull-ups
        pins_.delay_us(rise_us);
        for (const int8_t pin : settings_.pins) {
            if (!pins_.read(uint32_t(pin))) {
                return abi::K32_ERR_TIMEOUT;
            }
        }
        for (uint32_t address = first_i2c_address; address <= last_i2c_address; address++) {
            const int32_t error = bus.transfer(uint32_t(route.bus), uint8_t(address), {}, {});
            if (error == abi::K32_ERR_TIMEOUT) {
                return error;
            }
            found[address] = error != abi::K32_ERR_NODEV;
        }
        return 0;
    }

    Pins &pins_;
    const BusSettings settings_;
};

async::Task<bool> I2c::scan(I2cDevice route, BusSettings settings, I2cAddresses &found) {
    const auto job = std::make_shared<Scan>(*this, route, settings);
    co_await seam_.slow->run(job);
    found = job->found;
    co_return job->result == 0;
}

async::Task<int32_t> I2c::transfer(I2cDevice device, Bytes out, MutableBytes in) {
    const auto job = std::make_shared<Transfer>(*this, device, out.size());
    const size_t bytes = out.size() + in.size();
    const bool is_allowed =
        bytes <= memory::ordinary_text_bytes || memory::has_room(memory::Work::keeps, bytes);
    if (!is_allowed || !job->data.resize(bytes)) {
        co_return abi::K32_ERR_NOMEM;
    }
    std::copy(out.begin(), out.end(), job->data.begin());
    co_await seam_.slow->run(job);
    if (job->result != 0) {
        co_return job->result;
    }
    std::copy_n(job->data.begin() + out.size(), in.size(), in.begin());
    co_return int32_t(in.empty() ? out.size() : in.size());
}

async::Task<bool> I2c::configure(int8_t address, Bytes pairs) {
    const I2cDevice device{internal_bus, address, -1, -1};
    int32_t result = 0;
    for (; !pairs.empty() && result >= 0; pairs = pairs.subspan(2)) {
        result = co_await transfer(device, pairs.first(2), MutableBytes());
    }
    co_return result >= 0;
}

} // namespace kube32::hardware
