// The slow instructions: they leave the interpreter's loop and change memory and tables of an instance.
#include "work.hpp"

#include "ops.hpp"

#include <algorithm>

namespace kube32::wasm {

namespace {

constexpr uint32_t failed = 0xFFFFFFFFu; // what memory.grow and table.grow give

} // namespace

Instance &Work::of(Execution &x) {
    return *static_cast<Instance *>(x.owner);
}

uint64_t Work::host_call(Execution &x, uint32_t import, uint32_t *arguments) {
    Instance &instance = of(x);
    const uint16_t number = instance.module_->imports[import];
    if (number == Imports::missing) {
        instance.missing_ = import;
        x.trap = Trap::not_offered;
        return 0;
    }
    return instance.host_->call(number, arguments, instance.memory(), x.trap);
}

uint64_t Work::poll(Execution &x) {
    x.fuel = fuel_per_look;
    x.trap = of(x).host_->poll();
    return 0;
}

uint64_t Work::slow(Execution &x, unsigned op, uint32_t *operands, uint32_t a, uint32_t b) {
    Instance &instance = of(x);
    Trap &trap = x.trap;
    switch (op) {
    case op_memory_size:
        return instance.pages_;
    case op_memory_grow:
        return grow_memory(instance, operands[0]);
    case op_memory_copy:
        return copy_memory(x, operands, trap);
    case op_memory_fill:
        return fill_memory(x, operands, trap);
    case op_memory_init:
        return init_memory(instance, a, operands, trap);
    case op_data_drop:
        instance.dropped_data_[a] = 1;
        return 0;
    case op_table_init:
        return init_table(instance, a, b, operands, trap);
    case op_elem_drop:
        instance.dropped_elements_[a] = 1;
        return 0;
    default:
        return table(instance, op, operands, a, b, trap);
    }
}

uint64_t Work::grow_memory(Instance &instance, uint32_t pages) {
    const uint32_t old = instance.pages_;
    if (pages == 0) {
        return old;
    }
    const uint64_t wanted = uint64_t(old) + pages;
    const bool grown = !instance.plan_.sub_page && wanted <= 65536 &&
                       instance.resize_memory(uint32_t(wanted), instance.execution_->memory_bytes);
    instance.grow_refused_ = !grown;
    return grown ? old : failed;
}

uint64_t Work::copy_memory(Execution &x, const uint32_t *operands, Trap &trap) {
    const PodMemory memory{x.memory, x.memory_bytes};
    const uint32_t to = operands[0];
    const uint32_t from = operands[1];
    const uint32_t size = operands[2];
    const bool is_constant = x.constants.holds(from, size);
    if (!memory.holds(to, size) || !(is_constant || memory.holds(from, size))) {
        trap = Trap::memory_bounds;
    } else if (size != 0) {
        std::memmove(x.memory + to, is_constant ? x.constants.at(from) : x.memory + from, size);
    }
    return 0;
}

uint64_t Work::fill_memory(Execution &x, const uint32_t *operands, Trap &trap) {
    if (!PodMemory{x.memory, x.memory_bytes}.holds(operands[0], operands[2])) {
        trap = Trap::memory_bounds;
    } else if (operands[2] != 0) {
        std::memset(x.memory + operands[0], int(operands[1] & 0xFF), operands[2]);
    }
    return 0;
}

uint64_t Work::init_memory(Instance &instance, uint32_t index, const uint32_t *operands, Trap &trap) {
    const Segment &segment = instance.module_->data_segments[index];
    const uint32_t there = instance.dropped_data_[index] ? 0 : segment.size;
    const uint32_t to = operands[0];
    const uint32_t from = operands[1];
    const uint32_t size = operands[2];
    if (from > there || size > there - from || !instance.memory().holds(to, size)) {
        trap = Trap::memory_bounds;
    } else if (size != 0) {
        std::memcpy(instance.memory_.data() + to, instance.module_->content(segment).data() + from, size);
    }
    return 0;
}

uint64_t Work::init_table(Instance &instance, uint32_t index, uint32_t of_segment, const uint32_t *operands,
                          Trap &trap) {
    const Segment &segment = instance.module_->element_segments[of_segment];
    auto &entries = instance.tables_[index];
    const uint32_t there = instance.dropped_elements_[of_segment] ? 0 : segment.size;
    const uint32_t to = operands[0];
    const uint32_t from = operands[1];
    const uint32_t size = operands[2];
    if (from > there || size > there - from || to > entries.size() || size > entries.size() - to) {
        trap = Trap::table_bounds;
    } else if (size != 0) {
        instance.module_->copy_elements(segment, from, {entries.data() + to, size});
    }
    return 0;
}

uint64_t Work::table(Instance &instance, unsigned op, const uint32_t *operands, uint32_t a, uint32_t b,
                     Trap &trap) {
    auto &entries = instance.tables_[a];
    const uint32_t size = uint32_t(entries.size());
    switch (op) {
    case op_table_size:
        return size;
    case op_table_get:
    case op_table_set:
        if (operands[0] >= size) {
            trap = Trap::table_bounds;
            return 0;
        }
        if (op == op_table_get) {
            return entries[operands[0]];
        }
        entries[operands[0]] = operands[1];
        return 0;
    case op_table_grow: {
        const uint64_t wanted = uint64_t(size) + operands[1];
        if (operands[1] == 0) {
            return size;
        }
        if (!instance.resize_table(a, wanted > failed ? failed : uint32_t(wanted))) {
            return failed;
        }
        std::fill(entries.data() + size, entries.data() + wanted, operands[0]);
        return size;
    }
    case op_table_fill:
        if (operands[0] > size || operands[2] > size - operands[0]) {
            trap = Trap::table_bounds;
            return 0;
        }
        std::fill(entries.data() + operands[0], entries.data() + operands[0] + operands[2], operands[1]);
        return 0;
    default: {
        auto &source = instance.tables_[b];
        const uint32_t count = operands[2];
        if (operands[0] > size || count > size - operands[0] || operands[1] > source.size() ||
            count > source.size() - operands[1]) {
            trap = Trap::table_bounds;
        } else if (count != 0) {
            std::memmove(entries.data() + operands[0], source.data() + operands[1], count * sizeof(uint32_t));
        }
        return 0;
    }
    }
}

} // namespace kube32::wasm
