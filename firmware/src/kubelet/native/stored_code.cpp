// An existing file is compared in one round of the compiler. A new one takes two: to measure, and to write.
#include "stored_code.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/generated/k32l_layout.hpp"
#include "kube32/platform/native_code.hpp"

#include <algorithm>
#include <array>
#include <numeric>

namespace kube32::kubelet::native_code {

namespace {

// A shorter file would be a record of the journal, where it cannot be executed.
size_t padded_bytes(const wasm::native::Layout &layout) {
    return std::max<size_t>(layout.bytes, k32l::file_inline_bytes + 1);
}

uint64_t total_free_bytes() {
    const auto gaps = platform::free_file_gaps();
    return gaps ? std::accumulate(gaps->begin(), gaps->end(), uint64_t(0)) : 0;
}

} // namespace

void StoredCode::step(uint64_t spared_bytes) {
    const wasm::native::Activity marked;
    if (!memory::has_free(memory::Work::prefers, 0)) {
        end(Phase::interrupted);
    } else if (phase_ == Phase::waiting) {
        open();
    } else if (phase_ == Phase::comparing) {
        compare();
    } else if (phase_ == Phase::measuring) {
        measure(spared_bytes);
    } else if (phase_ == Phase::writing) {
        write();
    }
}

void StoredCode::retry() {
    phase_ = phase_ == Phase::interrupted ? Phase::waiting : phase_;
}

void StoredCode::interrupt_writing() {
    if (phase_ == Phase::writing) {
        end(Phase::interrupted);
    }
}

bool StoredCode::give_way() {
    if (code_ && !code_->withdraw()) {
        return false;
    }
    end(Phase::interrupted);
    return true;
}

void StoredCode::end(Phase phase) {
    phase_ = phase;
    code_.reset();
    compiler_.reset();
    draft_.reset();
    file_ = platform::KeptFile();
}

Error StoredCode::take(Bytes piece) {
    if (draft_) {
        return draft_->write(piece);
    }
    const bool is_equal = as_text(file().subspan(compared_)).starts_with(as_text(piece));
    compared_ += is_equal ? piece.size() : 0;
    return is_equal ? Error() : Error(ErrorKind::conflict, "the file differs");
}

void StoredCode::open() {
    file_ = platform::KeptFile(path_);
    platform::lend_file(file(), borrower_);
    compared_ = 0;
    phase_ = Phase::comparing;
    if (compiler_.emplace(module_).adopt(file()) != Status::done) {
        begin_measuring();
    }
}

void StoredCode::compare() {
    const Status status = compiler_->write(*this);
    if (status == Status::done) {
        run();
    } else if (status == Status::no_memory) {
        end(Phase::interrupted);
    } else if (status != Status::working) {
        begin_measuring();
    }
}

void StoredCode::begin_measuring() {
    end(Phase::measuring);
    compiler_.emplace(module_);
}

// As much flash again must stay free, or the file would soon be displaced, and written again in every boot.
void StoredCode::measure(uint64_t spared_bytes) {
    const Status status = compiler_->measure();
    if (status == Status::working) {
        return;
    }
    if (status != Status::done) {
        end(status == Status::no_memory ? Phase::interrupted : Phase::failed);
        return;
    }
    const uint64_t bytes = padded_bytes(compiler_->layout());
    if (total_free_bytes() < 2 * bytes + spared_bytes) {
        end(Phase::failed);
        return;
    }
    draft_.emplace(path_ + ".part", bytes);
    phase_ = Phase::writing;
}

void StoredCode::write() {
    const Status status = compiler_->write(*this);
    if (status == Status::working) {
        return;
    }
    const wasm::native::Layout layout = compiler_->layout();
    static constexpr std::array<uint8_t, 64> zeros{};
    bool is_stored = status == Status::done;
    for (size_t bytes = layout.bytes; is_stored && bytes < padded_bytes(layout); bytes += zeros.size()) {
        is_stored = !draft_->write(zeros);
    }
    if (!is_stored || draft_->keep(path_)) {
        end(status == Status::no_memory ? Phase::interrupted : Phase::failed);
        return;
    }
    draft_.reset();
    file_ = platform::KeptFile(path_); // this checks the CRC
    platform::lend_file(file(), borrower_);
    run();
}

void StoredCode::run() {
    const wasm::native::Layout layout = compiler_->layout();
    const uintptr_t address = file().size() >= layout.bytes ? platform::make_executable(file()) : 0;
    if (address == 0) {
        end(Phase::failed);
        return;
    }
    compiler_.reset();
    code_.emplace(module_, file(), address, layout);
    phase_ = Phase::running;
}

} // namespace kube32::kubelet::native_code
