/* Addresses as of an application on an ESP32-S3: instructions in IRAM (the interpreter's loop) and flash, data in DRAM and
   flash, heap in the window of external RAM. QEMU's board `sim` has RAM there when it is given 1152 MiB. */
ENTRY(start)

MEMORY {
    iram (rwx) : ORIGIN = 0x40374000, LENGTH = 0x40000
    dram (rw)  : ORIGIN = 0x3FC98000, LENGTH = 0x50000
    irom (rx)  : ORIGIN = 0x42000020, LENGTH = 0x800000 - 0x20
    drom (r)   : ORIGIN = 0x3C000020, LENGTH = 0x800000 - 0x20
    psram (rw) : ORIGIN = 0x3D800000, LENGTH = 0x800000
}

PHDRS {
    drom PT_LOAD FLAGS(4);
    dram PT_LOAD FLAGS(6);
    iram PT_LOAD FLAGS(7);
    irom PT_LOAD FLAGS(5);
}

SECTIONS {
    .iram.vectors : ALIGN(1024) { KEEP(*(.vectors)) } >iram :iram
    .iram.text : { *(.text.start .literal.start) *(.iram1 .iram1.*) . = ALIGN(4); } >iram :iram
    /* In front of the data, so that a stack that is too small does not run into them. */
    .stack (NOLOAD) : { . = ALIGN(16); stack_bottom = .; . += 0x20000; stack_top = . - 0x40; } >dram :dram
    .dram.data : {
        *(.data .data.*)
        . = ALIGN(4);
        constructors_start = .;
        KEEP(*(SORT(.init_array.*))) KEEP(*(.init_array)) KEEP(*(SORT(.ctors.*))) KEEP(*(.ctors))
        constructors_end = .;
        . = ALIGN(4);
    } >dram :dram
    .dram.bss (NOLOAD) : { bss_start = .; *(.bss .bss.* COMMON) . = ALIGN(4); bss_end = .; } >dram :dram
    .flash.rodata : { *(.rodata .rodata.*) *(.eh_frame*) . = ALIGN(4); } >drom :drom
    .flash.text : { *(.literal .literal.* .text .text.*) . = ALIGN(4); } >irom :irom
    .heap (NOLOAD) : { heap_start = .; . += 0x800000; heap_end = .; } >psram
    /* Pods' native code, where an ESP32-S3 can map flash. start.S emulates instructions there. */
    native_code_start = 0x43000000;
    /DISCARD/ : { *(.comment) *(.note*) *(.xtensa.info) *(.xt.*) }
}
