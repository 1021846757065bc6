/* A guest small enough for two layers of emulation, in which Linux is too slow.
 * It copies itself to sector 1 of its disk, drives QEMU's `edu` device, prints three results, and then spins. */
    .code16
    .globl _start
_start:
    xor %ax, %ax
    mov %ax, %ds
    mov %ax, %es
    mov $0x0301, %ax        /* BIOS: write one sector to the boot drive, which is in %dl */
    mov $2, %cx
    xor %dh, %dh
    mov $_start, %bx
    int $0x13
    cli
    lgdt gdt
    mov $0x11, %eax
    mov %eax, %cr0
    ljmp $8, $protected

    .code32
protected:
    mov $16, %ax
    mov %ax, %ds
    mov %ax, %ss
    mov $_start, %esp
    mov $0x80000000 - 0x800, %esi
1:  add $0x800, %esi        /* the next slot of the PCI bus */
    xor %eax, %eax
    call configuration
    cmp $0x11e81234, %eax
    jne 1b
    mov $4, %eax
    call configuration
    or $6, %al              /* enable MMIO and bus mastering */
    out %ax, %dx
    mov $0x10, %eax
    call configuration
    and $~15, %eax
    mov %eax, %edi

    mov (%edi), %ebx        /* the identification */
    call print
    movl $5, 0x08(%edi)     /* the factorial of 5 */
2:  testl $1, 0x20(%edi)
    jnz 2b
    mov 0x08(%edi), %ebx
    call print
    movl $0xcafef00d, 0x8000  /* DMA to the device's buffer, and back to another address */
    mov $0x8000, %eax
    mov $0x40000, %ebx
    mov $1, %ecx
    call dma
    mov $0x40000, %eax
    mov $0x9000, %ebx
    mov $3, %ecx
    call dma
    mov 0x9000, %ebx
    call print
    jmp .

configuration:              /* reads register %eax of slot %esi */
    add %esi, %eax
    mov $0xcf8, %dx
    out %eax, %dx
    mov $0xcfc, %dx
    in %dx, %eax
    ret

dma:                        /* four bytes from %eax to %ebx, with the command %ecx */
    mov %eax, 0x80(%edi)
    mov %ebx, 0x88(%edi)
    movl $4, 0x90(%edi)
    mov %ecx, 0x98(%edi)
3:  testl $1, 0x98(%edi)
    jnz 3b
    ret

print:                      /* %ebx in hexadecimal, on the serial port */
    mov $0x3f8, %dx
    mov $8, %ecx
4:  rol $4, %ebx
    mov %ebx, %eax
    and $15, %eax
    mov digits(%eax), %al
    out %al, %dx
    loop 4b
    mov $'\n', %al
    out %al, %dx
    ret

digits:
    .ascii "0123456789abcdef"
gdt:                        /* the null descriptor holds the table's limit and address */
    .word 23
    .long gdt
    .word 0
    .quad 0x00cf9a000000ffff, 0x00cf92000000ffff
    .org 510
    .word 0xaa55
