// Branches and calls: Dijkstra's search on a grid, with a binary heap.
#include "programs.h"

enum { SIDE = 48, CELLS = SIDE * SIDE, ROUNDS = 8 };

static uint8_t effort[CELLS];
static uint16_t distances[CELLS];
static uint32_t heap[CELLS], heap_size;

static void push(uint32_t entry) {
    uint32_t at = heap_size++;
    for (; at && heap[(at - 1) / 2] > entry; at = (at - 1) / 2) {
        heap[at] = heap[(at - 1) / 2];
    }
    heap[at] = entry;
}

static uint32_t pop(void) {
    const uint32_t least = heap[0], last = heap[--heap_size];
    uint32_t at = 0;
    for (uint32_t child = 1; child < heap_size; child = 2 * at + 1) {
        child += child + 1 < heap_size && heap[child + 1] < heap[child];
        if (heap[child] >= last) {
            break;
        }
        heap[at] = heap[child];
        at = child;
    }
    heap[at] = last;
    return least;
}

static void visit(int x, int y, uint32_t distance) {
    const int cell = y * SIDE + x;
    if (x >= 0 && x < SIDE && y >= 0 && y < SIDE && !distances[cell]) {
        distances[cell] = distance + effort[cell];
        push((uint32_t)distances[cell] << 16 | cell);
    }
}

uint32_t maze(void) {
    uint32_t seed = 6, checksum = 0;
    for (int round = 0; round < ROUNDS; round++) {
        for (int cell = 0; cell < CELLS; cell++) {
            effort[cell] = 1 + next_random(&seed) % 20;
            distances[cell] = 0;
        }
        visit(0, 0, 0);
        while (heap_size) {
            const uint32_t entry = pop(), distance = entry >> 16;
            const int x = (entry & 0xffff) % SIDE, y = (entry & 0xffff) / SIDE;
            visit(x + 1, y, distance);
            visit(x - 1, y, distance);
            visit(x, y + 1, distance);
            visit(x, y - 1, distance);
        }
        checksum += distances[CELLS - 1];
    }
    return checksum;
}
