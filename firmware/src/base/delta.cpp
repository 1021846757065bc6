// A DEFLATE decoder (RFC 1951) that is written for size. It reads one bit at a time, and needs no window
// because the whole output is in memory.
#include "kube32/base/delta.hpp"

namespace kube32 {
namespace {

constexpr unsigned longest_code = 15, end_of_block = 256;
constexpr unsigned literal_symbols = 288, distance_symbols = 32, length_symbols = 19;

class BitReader {
  public:
    explicit BitReader(const uint8_t *input) : input_(input) {}

    // The next bits, least significant first.
    unsigned take(unsigned count) {
        unsigned value = 0;
        for (unsigned bit = 0; bit < count; bit++, position_++) {
            value |= (input_[position_ / 8] >> position_ % 8 & 1U) << bit;
        }
        return value;
    }
    void skip_to_byte() { position_ += -position_ % 8; }

  private:
    const uint8_t *input_;
    size_t position_ = 0;
};

// A canonical Huffman code. `symbols` has space for the whole alphabet.
class HuffmanCode {
  public:
    HuffmanCode(const uint8_t *lengths, unsigned count, uint16_t *symbols) : symbols_(symbols) {
        for (unsigned length = 1; length <= longest_code; length++) {
            for (unsigned symbol = 0; symbol < count; symbol++) {
                if (lengths[symbol] == length) {
                    *symbols++ = uint16_t(symbol);
                    counts_[length - 1]++;
                }
            }
        }
    }

    unsigned decode(BitReader &bits) const {
        const uint16_t *first = symbols_; // of the current length
        unsigned rank = bits.take(1);
        for (const uint16_t *count = counts_; rank >= *count; count++) {
            first += *count;
            rank = (rank - *count) * 2 + bits.take(1);
        }
        return first[rank];
    }

  private:
    uint16_t counts_[longest_code] = {};
    const uint16_t *symbols_;
};

// The code lengths of a block: those of the literals, then those of the distances.
struct CodeLengths {
    uint8_t lengths[literal_symbols + distance_symbols];
    unsigned literals = literal_symbols, distances = distance_symbols;

    void use_fixed() { // section 3.2.6
        std::memset(lengths, 8, literal_symbols);
        std::memset(lengths + 144, 9, 256 - 144);
        std::memset(lengths + 256, 7, 280 - 256);
        std::memset(lengths + literal_symbols, 5, distance_symbols);
    }

    void read(BitReader &bits) { // section 3.2.7
        static constexpr uint8_t order[length_symbols] = {16, 17, 18, 0, 8,  7, 9,  6, 10, 5,
                                                          11, 4,  12, 3, 13, 2, 14, 1, 15};
        literals = 257 + bits.take(5);
        distances = 1 + bits.take(5);
        std::memset(lengths, 0, length_symbols);
        for (unsigned at = 0, count = 4 + bits.take(4); at < count; at++) {
            lengths[order[at]] = uint8_t(bits.take(3));
        }
        uint16_t symbols[length_symbols];
        const HuffmanCode code(lengths, length_symbols, symbols);
        for (unsigned at = 0; at < literals + distances;) {
            const unsigned symbol = code.decode(bits);
            if (symbol <= longest_code) {
                lengths[at++] = uint8_t(symbol);
                continue;
            }
            const unsigned repeats = symbol == 18 ? 11 + bits.take(7) : 3 + bits.take(symbol - 14);
            std::memset(lengths + at, symbol == 16 ? lengths[at - 1] : 0, repeats);
            at += repeats;
        }
    }
};

// The value of a length or distance code, counted from 0. Each group of `1 << group_bits` codes after the
// first two has one more extra bit than the group before it (section 3.2.5).
unsigned read_range(BitReader &bits, unsigned code, unsigned group_bits) {
    const unsigned group = 1U << group_bits;
    if (code < group) {
        return code;
    }
    const unsigned extra = (code >> group_bits) - 1;
    return ((group + (code & (group - 1))) << extra) + bits.take(extra);
}

} // namespace

void apply_delta(Bytes base, Bytes delta, MutableBytes output) {
    constexpr unsigned stored_block = 0, fixed_block = 1, longest_match_symbol = 285;
    BitReader bits(delta.data());
    for (size_t written = 0; written < output.size();) {
        const unsigned type = bits.take(3) >> 1; // the size of the output tells which block is the last
        if (type == stored_block) {
            bits.skip_to_byte();
            for (unsigned left = bits.take(32) & 0xFFFF; left > 0; left--) {
                output[written++] = uint8_t(bits.take(8));
            }
            continue;
        }
        CodeLengths block;
        type == fixed_block ? block.use_fixed() : block.read(bits);
        uint16_t symbols[literal_symbols + distance_symbols];
        const HuffmanCode literals(block.lengths, block.literals, symbols);
        const HuffmanCode distances(block.lengths + block.literals, block.distances,
                                    symbols + block.literals);
        for (unsigned symbol; (symbol = literals.decode(bits)) != end_of_block;) {
            if (symbol < end_of_block) {
                output[written++] = uint8_t(symbol);
                continue;
            }
            unsigned left = symbol == longest_match_symbol ? 258 : 3 + read_range(bits, symbol - 257, 2);
            const size_t distance = 1 + read_range(bits, distances.decode(bits), 1);
            for (; left > 0; left--, written++) {
                output[written] =
                    distance > written ? base[base.size() + written - distance] : output[written - distance];
            }
        }
    }
}

} // namespace kube32
