// Evaluates conditions, which are alternatives of conjunctions, and describes them for the log.
#ifndef CONDITIONS_H
#define CONDITIONS_H

#include "clock.h"
#include "devices.h"
#include "handovers.h"
#include "sun.h"

// In this order, "and" is the minimum and "or" the maximum. FAULT and STARTING are both unknown.
typedef enum { NO, FAULT, STARTING, YES } Truth;

static int is_unknown(Truth truth) {
    return truth == FAULT || truth == STARTING;
}

static Truth negation(Truth truth) {
    return is_unknown(truth) ? truth : YES - truth;
}

static Truth conjunction(Truth one, Truth other) {
    return one < other ? one : other;
}

static uint32_t missing_reading(const Term *term) {
    return values[term->left] == NO_VALUE ? term->left : term->right;
}

// A term of this evaluation is true only because its minute has just begun.
static uint8_t has_new_moment;

static Truth truth_of_term(const Term *term) {
    uint32_t op = term->op & TERM_OP;
    int holds;
    if (op >= OP_BETWEEN) {
        if (!minute)
            return FAULT;
        if (op >= OP_SUN_BETWEEN)
            holds = sun_term_holds(term);
        else
            holds = started_within(term, op == OP_AT ? minute - previous_minute : length_of_period(term));
        has_new_moment |= holds && (op == OP_AT || op == OP_SUN_AT);
    } else {
        int64_t left = value_of(term->left), right = term->right == NONE ? 0 : values[term->right];
        if (left == NO_VALUE || right == NO_VALUE)
            return devices[program.readings[missing_reading(term)].device].is_starting ? STARTING : FAULT;
        if (left == NO_TEXT && program.readings[term->left].kind == READING_TEXT)
            return NO;
        right += term->value;
        holds = op == OP_LESS   ? left < right
                : op == OP_MORE ? left > right
                                : (left == right) == (op == OP_EQUAL);
    }
    return holds != !!(term->op & TERM_NOT) ? YES : NO;
}

// A bit for each alternative of the last condition. Those after the eighth share one.
static uint8_t true_alternatives, false_alternatives;

// The truth of a condition if the outputs with these levels were on. A missing condition holds.
NOINLINE static Truth truth_assuming(uint32_t first, uint32_t levels_on) {
    assumed_on = levels_on;
    true_alternatives = first == NONE, false_alternatives = 0;
    if (first == NONE)
        return YES;
    Truth any = NO, all = YES;
    uint32_t bit = 1;
    for (const Term *term = &program.terms[first];; term++) {
        all = conjunction(all, truth_of_term(term));
        if (term->op & (TERM_OR | TERM_LAST)) {
            true_alternatives |= all == YES ? bit : 0, false_alternatives |= all == NO ? bit : 0;
            any = all > any ? all : any, all = YES, bit <<= bit < 0x80;
        }
        if (term->op & TERM_LAST)
            return any;
    }
}

// During a handover, a condition keeps its truth if it will have the same one afterwards.
NOINLINE static Truth truth_of(uint32_t first) {
    const uint32_t rising = rising_levels();
    const Truth now = truth_assuming(first, 0);
    if (!rising)
        return now;
    const Truth after = truth_assuming(first, rising);
    if (after == now || truth_assuming(first, settled_levels) != after)
        return truth_assuming(first, 0);
    has_bridged = 1;
    return after;
}

// Whether a condition reads the state of a sequence.
NOINLINE static int reads_sequence(uint32_t first) {
    for (uint32_t i = first; i != NONE; i = program.terms[i].op & TERM_LAST ? NONE : i + 1) {
        const Term *term = &program.terms[i];
        if ((term->op & TERM_OP) == OP_TRUE && program.readings[term->left].kind == READING_RUNNING)
            return 1;
    }
    return 0;
}

static void put_reading(uint32_t index) {
    const Reading *reading = &program.readings[index];
    if (reading->kind == READING_RUNNING) {
        put(text(reading->name));
        put(FLASH(".running"));
        return;
    }
    put_device("", reading->device);
    put(".");
    put(text(reading->name));
}

static void put_value(uint32_t index) {
    put_reading(index);
    put_thousandths(" (", values[index]);
    put(")");
}

static void put_time(const char *before, uint32_t minutes) {
    put(before);
    put_number(minutes / 60 % 24 < 10 ? "0" : "", minutes / 60 % 24);
    put_number(minutes % 60 < 10 ? ":0" : ":", minutes % 60);
}

// States what is the case: a term that does not hold is negated.
static void put_term(const Term *term, Truth truth) {
    static const char signs[][2][5] = {{" < ", " >= "}, {" > ", " <= "}, {" == ", " != "}};
    uint32_t op = term->op & TERM_OP, is_negated = !!(term->op & TERM_NOT) != (truth == NO);
    if (op >= OP_BETWEEN) {
        const int is_reached = op == OP_AT && truth == YES;
        if (truth == FAULT)
            put(FLASH("the clock is not set"));
        else
            put_time(is_reached ? FLASH("at ") : FLASH("it is "),
                     is_reached ? (uint32_t)term->value >> 16 : minute);
    } else if (is_unknown(truth)) {
        put_reading(missing_reading(term));
        put(FLASH(" is unknown"));
    } else if (op == OP_TRUE) {
        put(is_negated ? "not " : "");
        put_reading(term->left);
    } else if (program.readings[term->left].kind == READING_TEXT) {
        put_reading(term->left);
        put(values[term->left] == NO_TEXT ? " is " : signs[op][is_negated]);
        put(values[term->left] == NO_TEXT ? "null" : text(term->value));
    } else {
        put_value(term->left);
        put(signs[op][is_negated]);
        if (term->right == NONE) {
            put_thousandths("", term->value);
            return;
        }
        put_value(term->right);
        if (term->value)
            put_thousandths(term->value < 0 ? " - " : " + ", __builtin_llabs(term->value));
    }
}

// The terms that give a condition its present truth.
NOINLINE static void put_cause(uint32_t first) {
    if (first == NONE)
        return;
    Truth truth = truth_of(first);
    const char *separator = "";
    for (const Term *term = &program.terms[first];; term++) {
        if (truth_of_term(term) == truth) {
            put(separator);
            put_term(term, truth);
            separator = ", ";
        }
        if (term->op & TERM_LAST)
            return;
    }
}

#endif
