// Replaces re1.5's matcher, which recurses once for each repeated character, with one that keeps its
// alternatives in the heap.
#include <string.h>

#include "lib/re1.5/re1.5.h"

#include "port.h"

enum { CHOICES_ON_STACK = 8 };

// Either the positions from `first` to `last` at which `code` remains to be tried, so that `.*` needs one
// entry, or, without `code`, the earlier value `first` of the capture at `last`.
typedef struct {
    const char *code, *first, *last;
} Choice;

typedef struct {
    Choice *items;
    size_t count, capacity;
} Choices;

static void push_choice(Choices *choices, const char *code, const char *first, const char *last) {
    Choice *top = choices->items + choices->count;
    if (code && choices->count && top[-1].code == code && top[-1].last + 1 == first) {
        top[-1].last = first;
        return;
    }
    if (choices->count == choices->capacity) {
        choices->capacity *= 2;
        Choice *larger = m_new_maybe(Choice, choices->capacity);
        if (!larger) {
            mp_raise_recursion_depth();
        }
        choices->items = memcpy(larger, choices->items, choices->count * sizeof(Choice));
    }
    choices->items[choices->count++] = (Choice){code, first, last};
}

// Returns the next instruction if this one accepts the character, or NULL.
static const char *consume(const char *code, const char *character) {
    switch (code[0]) {
    case Any:
        return code + 1;
    case Char:
        return code[1] == *character ? code + 2 : NULL;
    case NamedClass:
        return _re1_5_namedclassmatch(code + 1, character) ? code + 2 : NULL;
    default:
        return _re1_5_classmatch(code + 1, character) ? code + 2 + 2 * (uint8_t)code[1] : NULL;
    }
}

// Returns the code of the latest alternative and sets its position. NULL if none is left.
static const char *backtrack(Choices *choices, const char **at) {
    note_c_step();
    while (choices->count) {
        Choice *top = &choices->items[choices->count - 1];
        if (top->code) {
            *at = top->last--;
            choices->count -= *at == top->first;
            return top->code;
        }
        *(const char **)top->last = top->first;
        choices->count--;
    }
    return NULL;
}

int re1_5_recursiveloopprog(ByteProg *program, Subject *text, const char **captures, int capture_count,
                            int is_anchored) {
    Choice initial[CHOICES_ON_STACK];
    Choices choices = {initial, 0, CHOICES_ON_STACK};
    const char *code = HANDLE_ANCHORED(program->insts, is_anchored), *at = text->begin;
    while (code && *code != Match) {
        const char op = *code;
        if (inst_is_consumer(op)) {
            code = at < text->end ? consume(code, at++) : NULL;
        } else if (op == Bol || op == Eol) {
            code = at == (op == Bol ? text->begin_line : text->end) ? code + 1 : NULL;
        } else if (op == Save) {
            const char **capture = &captures[(uint8_t)code[1]];
            if (capture < captures + capture_count) {
                push_choice(&choices, NULL, *capture, (const char *)capture);
                *capture = at;
            }
            code += 2;
        } else {
            const char *next = code + 2, *target = next + (int8_t)code[1];
            if (op != Jmp) {
                push_choice(&choices, op == Split ? target : next, at, at);
            }
            code = op == Split ? next : target;
        }
        if (!code) {
            code = backtrack(&choices, &at);
        }
    }
    return code != NULL;
}
