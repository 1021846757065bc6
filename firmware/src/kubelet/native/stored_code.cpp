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

using State = Engine::State;

} // namespace

// As much flash again must stay free, or the file would soon be displaced, and written again in every boot.
bool has_flash_for(uint64_t bytes, uint64_t spared_bytes) {
    const auto gaps = platform::free_file_gaps();
    const uint64_t total = gaps ? std::accumulate(gaps->begin(), gaps->end(), uint64_t(0)) : 0;
    return total >= 2 * bytes + spared_bytes && platform::free_file_bytes() >= bytes;
}

void StoredCode::step(uint64_t spared_bytes) {
    if (!memory::has_free(memory::Work::prefers, 0)) {
        give_up({State::no_memory});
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

bool StoredCode::retry(uint64_t spared_bytes) {
    const bool lacks_flash = engine_.state == State::no_flash && !has_flash_for(engine_.number, spared_bytes);
    if (phase_ != Phase::interrupted || lacks_flash || !memory::has_free(memory::Work::prefers, 0)) {
        return false;
    }
    phase_ = Phase::waiting;
    return true;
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
    give_up({State::no_flash, uint32_t(file().size())});
    return true;
}

// Only a shortage can pass.
void StoredCode::give_up(Engine why) {
    engine_ = why;
    end(why.state == State::no_flash || why.state == State::no_memory ? Phase::interrupted : Phase::failed);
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
        const wasm::native::Activity unmarked(false); // other tasks run while this one waits for the flash
        Error error = draft_->write(piece);
        is_flash_full_ = error.kind() == ErrorKind::full;
        return error;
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
    const wasm::native::Activity marked;
    if (compiler_.emplace(module_).adopt(file()) != Status::done) {
        begin_measuring();
    }
}

StoredCode::Status StoredCode::compile_piece() {
    const wasm::native::Activity marked;
    return phase_ == Phase::measuring ? compiler_->measure() : compiler_->write(*this);
}

void StoredCode::compare() {
    const Status status = compile_piece();
    if (status == Status::done) {
        run();
    } else if (status == Status::no_memory) {
        give_up({State::no_memory});
    } else if (status != Status::working) {
        begin_measuring();
    }
}

void StoredCode::begin_measuring() {
    end(Phase::measuring);
    compiler_.emplace(module_);
}

void StoredCode::measure(uint64_t spared_bytes) {
    const Status status = compile_piece();
    if (status == Status::working) {
        return;
    }
    if (status != Status::done) {
        const uint32_t function = compiler_->unsupported_function().value_or(Engine::whole_module);
        give_up(status == Status::no_memory ? Engine{State::no_memory}
                                            : Engine{State::compiler_limit, function});
        return;
    }
    const size_t bytes = padded_bytes(compiler_->layout());
    if (!has_flash_for(bytes, spared_bytes)) {
        give_up({State::no_flash, uint32_t(bytes)});
        return;
    }
    draft_.emplace(path_ + ".part", bytes);
    is_flash_full_ = false;
    phase_ = Phase::writing;
}

// Pads the draft, and gives it its name.
bool StoredCode::keep() {
    const wasm::native::Layout layout = compiler_->layout();
    static constexpr std::array<uint8_t, 64> zeros{};
    Error error;
    for (size_t bytes = layout.bytes; !error && bytes < padded_bytes(layout); bytes += zeros.size()) {
        error = draft_->write(zeros);
    }
    error = error ? std::move(error) : draft_->keep(path_);
    is_flash_full_ = error.kind() == ErrorKind::full;
    return !error;
}

void StoredCode::write() {
    const Status status = compile_piece();
    if (status == Status::working) {
        return;
    }
    if (status == Status::done && keep()) {
        draft_.reset();
        file_ = platform::KeptFile(path_); // this checks the CRC
        platform::lend_file(file(), borrower_);
        run();
    } else if (is_flash_full_) {
        give_up({State::no_flash, uint32_t(padded_bytes(compiler_->layout()))});
    } else if (status == Status::unsupported) {
        give_up({State::compiler_limit, compiler_->unsupported_function().value_or(Engine::whole_module)});
    } else {
        give_up({status == Status::no_memory ? State::no_memory : State::write_failed});
    }
}

void StoredCode::run() {
    const wasm::native::Layout layout = compiler_->layout();
    const uintptr_t address = file().size() >= layout.bytes ? platform::make_executable(file()) : 0;
    if (address == 0) {
        give_up({State::write_failed});
        return;
    }
    compiler_.reset();
    code_.emplace(module_, file(), address, layout);
    engine_ = {State::native};
    phase_ = Phase::running;
}

} // namespace kube32::kubelet::native_code
