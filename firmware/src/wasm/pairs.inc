// Superinstructions: two adjacent instructions with one dispatch. Only the first one's opcode changes, so
// the second remains a branch target and the place of its own traps.
//
// K32_PAIR(name, first op, its units, its statements, second op, its label)
//
// The second op must not be `br`, which can still become a return.
#define K32_RESULT_TO(cls, unit, value) SET_##cls(value); PUT_##cls(pc[unit], ACC_##cls);
#define K32_SUM_TO(unit) K32_RESULT_TO(i32, unit, SLOT_i32(pc[1]) + SHORT_i32(2))
#define K32_BYTE(address, offset) PLACE(address, offset, 1) SET_i32(memory[at]);
#define K32_BYTE_AT_SUM K32_BYTE(uint32_t(SLOT_i32(pc[1]) + SHORT_i32(2)), 0)
#define K32_CONSTANT PUT_i32(pc[1], LONG_i32(2));

// Loops and pointers: i += n; while (i < limit), and p[i++].
K32_PAIR(stride_below, int(i32_add) + SS + IN, 3, K32_RESULT_TO(i32, 1, SLOT_i32(pc[1]) + SLOT_i32(pc[2])),
         int(i32_lt_u) + AI + BACK, i32_lt_u_ai_back)
K32_PAIR(post_increment, int(i32_add) + SI + TO, 4, K32_SUM_TO(3), int(i32_add) + SI + IN, i32_add_si_in)
// Parsers and checksums: a byte is dispatched on, tested or mixed in.
K32_PAIR(switch_byte, i32_load8_u + LOAD_S, 3, K32_BYTE(SLOT_i32(pc[1]), pc[2]), op_br_table, br_table)
K32_PAIR(test_byte, op_load_8_si, 3, K32_BYTE_AT_SUM, op_br_unless_a, br_unless_a)
K32_PAIR(xor_byte, op_load_8_si, 3, K32_BYTE_AT_SUM, int(i32_xor) + AS, i32_xor_as)
// Hash functions.
K32_PAIR(add_rotate, int(i32_add) + AS, 2, SET_i32(ACC_i32 + SLOT_i32(pc[1]));, int(i32_rotl) + AI + TO, i32_rotl_ai_to)
K32_PAIR(xor_shr_64_s, int(i64_shr_u) + SI, 3, SET_i64(SLOT_i64(pc[1]) >> pc[2]);, int(i64_xor) + AS, i64_xor_as)
K32_PAIR(xor_shr_64_a, int(i64_shr_u) + AI, 2, SET_i64(ACC_i64 >> pc[1]);, int(i64_xor) + AS, i64_xor_as)
// The last argument of a call, and the result of a function.
K32_PAIR(call_with_sum, int(i32_add) + SI + TO, 4, K32_SUM_TO(3), op_call, call)
K32_PAIR(return_sum, int(i32_add) + AS, 2, SET_i32(ACC_i32 + SLOT_i32(pc[1]));, op_ret, ret)
// Floating point: sums, comparisons with a constant, and the result of a select.
K32_PAIR(add_twice_f32, int(f32_add) + AS, 2, SET_f32(sum(ACC_f32, SLOT_f32(pc[1])));, int(f32_add) + AS, f32_add_as)
K32_PAIR(below_constant, op_const_32, 4, K32_CONSTANT, int(f32_lt) + AS, f32_lt_as)
K32_PAIR(below_constant_br, op_const_32, 4, K32_CONSTANT, int(f32_lt) + AS + BRANCH, f32_lt_as_br)
K32_PAIR(set_bits_f32, f32_reinterpret_i32, 1, SET_f32(float_of(ACC_i32));, op_set_f32, set_f32)

#undef K32_RESULT_TO
#undef K32_SUM_TO
#undef K32_BYTE
#undef K32_BYTE_AT_SUM
#undef K32_CONSTANT
#undef K32_PAIR
