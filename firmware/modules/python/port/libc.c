// The part of the C library that MicroPython uses, and the functions that LLVM's setjmp lowering calls.
#include <setjmp.h>
#include <stddef.h>
#include <stdint.h>

void __wasm_setjmp(jmp_buf target, unsigned label, void *invocation) {
    target->invocation = invocation;
    target->label = label;
}

unsigned __wasm_setjmp_test(jmp_buf target, void *invocation) {
    return target->invocation == invocation ? target->label : 0;
}

// The build replaces the throw with a flag: see kube32/python/builder/exceptions.py.
void __wasm_longjmp(void *target, int value) {
    static struct {
        void *target;
        int value;
    } jump;
    jump.target = target;
    jump.value = value;
    __builtin_wasm_throw(1, &jump);
}
__asm__(".globl __c_longjmp\n.tagtype __c_longjmp i32\n__c_longjmp:\n");

// The builtins become single instructions.
void *memcpy(void *to, const void *from, size_t size) {
    return __builtin_memcpy(to, from, size);
}

void *memmove(void *to, const void *from, size_t size) {
    return __builtin_memmove(to, from, size);
}

void *memset(void *to, int value, size_t size) {
    return __builtin_memset(to, value, size);
}

float sqrtf(float value) {
    return __builtin_sqrtf(value);
}

int memcmp(const void *left, const void *right, size_t size) {
    const uint8_t *a = left, *b = right;
    for (const uint8_t *end = a + size; a != end; a++, b++) {
        if (*a != *b) {
            return *a - *b;
        }
    }
    return 0;
}

void *memchr(const void *data, int wanted, size_t size) {
    for (const uint8_t *at = data, *end = at + size; at != end; at++) {
        if (*at == (uint8_t)wanted) {
            return (void *)at;
        }
    }
    return NULL;
}

size_t strlen(const char *text) {
    size_t length = 0;
    while (text[length]) {
        length++;
    }
    return length;
}

int strncmp(const char *a, const char *b, size_t size) {
    for (size_t i = 0; i < size; i++) {
        if (a[i] != b[i] || !a[i]) {
            return (uint8_t)a[i] - (uint8_t)b[i];
        }
    }
    return 0;
}

int strcmp(const char *a, const char *b) {
    return strncmp(a, b, SIZE_MAX);
}

char *strchr(const char *text, int wanted) {
    return memchr(text, wanted, strlen(text) + 1);
}
