/* The first instructions, and the vectors of the windowed ABI: when a call or a return leaves the register file, these spill
   and fill a frame's registers (Xtensa ISA reference manual, "Windowed register option"). */

        .section .vectors, "ax"
        .align  1024
        .global vectors
vectors:
        .org    0x000                   /* overflow of a frame of 4 registers */
        s32e    a0, a5, -16
        s32e    a1, a5, -12
        s32e    a2, a5, -8
        s32e    a3, a5, -4
        rfwo
        .org    0x040                   /* underflow of 4 */
underflow4:
        l32e    a0, a5, -16
        l32e    a1, a5, -12
        l32e    a2, a5, -8
        l32e    a3, a5, -4
        rfwu
        .org    0x080                   /* overflow of 8 */
        s32e    a0, a9, -16
        l32e    a0, a1, -12
        s32e    a1, a9, -12
        s32e    a2, a9, -8
        s32e    a3, a9, -4
        s32e    a4, a0, -32
        s32e    a5, a0, -28
        s32e    a6, a0, -24
        s32e    a7, a0, -20
        rfwo
        .org    0x0c0                   /* underflow of 8 */
underflow8:
        l32e    a0, a9, -16
        l32e    a1, a9, -12
        l32e    a2, a9, -8
        l32e    a7, a1, -12
        l32e    a3, a9, -4
        l32e    a4, a7, -32
        l32e    a5, a7, -28
        l32e    a6, a7, -24
        l32e    a7, a7, -20
        rfwu
        .org    0x100                   /* overflow of 12 */
        s32e    a0, a13, -16
        l32e    a0, a1, -12
        s32e    a1, a13, -12
        s32e    a2, a13, -8
        s32e    a3, a13, -4
        s32e    a4, a0, -48
        s32e    a5, a0, -44
        s32e    a6, a0, -40
        s32e    a7, a0, -36
        s32e    a8, a0, -32
        s32e    a9, a0, -28
        s32e    a10, a0, -24
        s32e    a11, a0, -20
        rfwo
        .org    0x140                   /* underflow of 12 */
underflow12:
        l32e    a0, a13, -16
        l32e    a1, a13, -12
        l32e    a2, a13, -8
        l32e    a11, a1, -12
        l32e    a3, a13, -4
        l32e    a4, a11, -48
        l32e    a5, a11, -44
        l32e    a6, a11, -40
        l32e    a7, a11, -36
        l32e    a8, a11, -32
        l32e    a9, a11, -28
        l32e    a10, a11, -24
        l32e    a11, a11, -20
        rfwu
        .org    0x180
        j       give_up
        .org    0x1c0
        j       give_up
        .org    0x200
        j       give_up
        .org    0x240
        j       give_up
        .org    0x280
        j       give_up
        .org    0x2c0
        j       give_up
        .org    0x300                   /* exception in kernel mode */
        j       exception
        .org    0x340                   /* exception in user mode */
        j       exception
        .org    0x3c0                   /* exception within an exception */
        j       give_up
        .org    0x400
exception:
        wsr     a0, excsave1
        rsr     a0, exccause
        beqi    a0, 5, spilled_caller
        j       emulate
give_up:                                /* ends the program with 100 + the cause */
        rsr     a3, exccause
        addi    a3, a3, 100
        movi    a2, 1
        simcall 0
1:      j       1b

/* MOVSP while the caller's registers are in memory: they come back first, then it is tried again. */
spilled_caller:
        rsr     a0, windowbase
        rotw    -1
        rsr     a2, ps
        extui   a3, a2, 8, 4
        xor     a3, a3, a4
        rsr     a4, excsave1
        slli    a3, a3, 8
        xor     a2, a2, a3
        wsr     a2, ps
        rsync
        bbci.l  a4, 31, 1f
        rotw    -1
        bbci.l  a8, 30, 2f
        rotw    -1
        j       underflow12
1:      j       underflow4
2:      j       underflow8

/* Pods' native code is generated for an ESP32-S3, which has MULUH and unaligned loads and stores. This core has
   neither, so they are emulated, but only in that code. a0 points at the saved registers, a3 at the instruction, and
   a4 holds its first three bytes. a15 counts this handler's instructions, which `instructions()` leaves out;
   tests/contract/native/test_counts.py checks the numbers. */
        .literal_position
emulate:
        movi    a0, saved_registers
        .irp    n, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15
        s32i    a\n, a0, 4 * \n
        .endr
        rsr     a2, excsave1
        s32i    a2, a0, 0
        rsr     a3, epc1
        movi    a2, native_code_start
        bgeu    a3, a2, 1f
unknown:
        j       give_up
1:      l8ui    a4, a3, 2
        .irp    n, 1, 0
        slli    a4, a4, 8
        l8ui    a2, a3, \n
        or      a4, a4, a2
        .endr
        extui   a5, a4, 4, 4            /* the place of the register t */
        addx4   a5, a5, a0
        extui   a6, a4, 12, 4           /* r */
        extui   a7, a4, 0, 4            /* op0 */
        addi    a3, a3, 3
        rsr     a2, exccause
        addi    a2, a2, -9
        movi    a15, 64                 /* up to the next branch, and from `emulated` */
        beqz    a2, unaligned
        addi    a15, a15, 27
        extui   a2, a4, 16, 8
        movi    a8, 0xa2
        bne     a2, a8, unknown
        bnez    a7, unknown
        extui   a2, a4, 8, 4            /* MULUH, from the products of the halves */
        addx4   a2, a2, a0
        l32i    a8, a2, 0
        l32i    a9, a5, 0
        extui   a10, a8, 16, 16
        extui   a11, a9, 16, 16
        mul16u  a12, a8, a9
        extui   a12, a12, 16, 16
        mul16u  a13, a10, a9
        add     a13, a13, a12
        extui   a12, a13, 0, 16
        extui   a13, a13, 16, 16
        mul16u  a14, a8, a11
        add     a14, a14, a12
        extui   a14, a14, 16, 16
        mul16u  a8, a10, a11
        add     a8, a8, a13
        add     a8, a8, a14
        addx4   a5, a6, a0
        j       emulated_result
unaligned:
        beqi    a7, 2, 1f
        addi    a3, a3, -1              /* L32I.N and S32I.N become L32I and S32I */
        extui   a6, a7, 0, 1
        slli    a6, a6, 2
        addi    a6, a6, 2
        addi    a15, a15, 5
1:      addi    a15, a15, 5             /* one less, because QEMU has not counted the access itself */
        rsr     a9, excvaddr
        extui   a10, a6, 0, 2           /* 1 or 2, so twice that is the width */
        addx2   a10, a10, a9
        bbsi.l  a6, 2, 3f
        movi    a8, 0
        addi    a15, a15, 5
2:      addi    a15, a15, 6
        addi    a10, a10, -1
        l8ui    a2, a10, 0
        slli    a8, a8, 8
        or      a8, a8, a2
        bne     a10, a9, 2b
        bbci.l  a6, 3, emulated_result
        sext    a8, a8, 15
        addi    a15, a15, 2
emulated_result:
        s32i    a8, a5, 0
        j       emulated
3:      l32i    a8, a5, 0
        addi    a15, a15, 2
4:      addi    a15, a15, 5
        s8i     a8, a9, 0
        srli    a8, a8, 8
        addi    a9, a9, 1
        bne     a9, a10, 4b
emulated:
        movi    a2, emulation_instructions
        l32i    a4, a2, 0
        add     a4, a4, a15
        s32i    a4, a2, 0
        wsr     a3, epc1
        .irp    n, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 0
        l32i    a\n, a0, 4 * \n
        .endr
        rfe

        .lcomm  saved_registers, 64
        .comm   emulation_instructions, 4, 4

        .section .text.start, "ax"
        .align  4
        .literal_position
        .global start
start:
        movi    a0, 0
        movi    a2, 1
        wsr     a2, windowstart
        wsr     a0, windowbase
        rsync
        movi    a0, 0
        movi    a2, vectors
        wsr     a2, vecbase
        movi    a2, 0xff
        wsr     a2, cpenable            /* the floating-point unit is coprocessor 0 */
        movi    a2, 0x15
        wsr     a2, atomctl
        rsync
        movi    a1, stack_top
        movi    a2, 0x40020             /* windows on, user mode, no interrupt level */
        wsr     a2, ps
        rsync
        movi    a2, bss_start
        movi    a3, bss_end
        movi    a4, 0
1:      bgeu    a2, a3, 2f
        s32i    a4, a2, 0
        addi    a2, a2, 4
        j       1b
2:      movi    a2, begin               /* does not come back */
        callx8  a2

/* int semihosting(int number, int a, int b, int c, int *errno_out) */
        .text
        .align  4
        .global semihosting
        .type   semihosting, @function
semihosting:
        entry   a1, 32
        simcall 0                         /* a2 number, a3 to a5 arguments; a2 result, a3 errno */
        s32i    a3, a6, 0
        retw
        .size   semihosting, . - semihosting
