// One job selects the channel, transfers and deselects, so pods that share a bus cannot interleave there.
#include "i2c.hpp"

#include "kube32/base/array.hpp"

#include <algorithm>

namespace kube32::hardware {

class I2c::Transfer final : public SlowJob {
  public:
    Transfer(I2c &owner, I2cDevice device, size_t written)
        : bus_(*owner.seam_.i2c), open_mux_(owner.open_mux_[size_t(device.bus)]), device_(device),
          written_(written) {}

    void work() override {
        result = deselect();
        if (result == 0 && device_.mux >= 0) {
            open_mux_ = uint8_t(device_.mux);
            result = select(uint8_t(1 << device_.channel));
        }
        if (result == 0) {
            const MutableBytes all(data.data(), data.size());
            result = bus_.transfer(uint32_t(device_.bus), uint8_t(device_.address), all.first(written_),
                                   all.subspan(written_));
        }
        if (result != abi::K32_ERR_TIMEOUT) {
            deselect();
        }
    }

    Array<uint8_t> data; // what is written, then what is read
    int32_t result = 0;

  private:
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
    const size_t written_;
};

async::Task<int32_t> I2c::transfer(I2cDevice device, Bytes out, MutableBytes in) {
    const auto job = std::make_shared<Transfer>(*this, device, out.size());
    if (!job->data.resize(out.size() + in.size())) {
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
