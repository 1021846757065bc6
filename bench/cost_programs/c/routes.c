// f64 with roots, divisions and comparisons: improves a round trip by reversing parts of it.
#include "programs.h"

enum { STOPS = 36, PASSES = 3 };

typedef struct {
    double x, y;
} Point;

static double distance(Point a, Point b) {
    const double east = (a.x - b.x) / 1.6, north = a.y - b.y;
    return __builtin_sqrt(east * east + north * north);
}

static void reverse(Point *first, Point *last) {
    for (; first < last; first++, last--) {
        const Point kept = *first;
        *first = *last;
        *last = kept;
    }
}

uint32_t routes(void) {
    Point stops[STOPS];
    uint32_t seed = 2;
    for (int i = 0; i < STOPS; i++) {
        stops[i].x = next_random(&seed) * 1e-8;
        stops[i].y = next_random(&seed) * 1e-8;
    }
    double saved = 0;
    for (int pass = 0; pass < PASSES; pass++) {
        for (int i = 1; i < STOPS - 2; i++) {
            for (int j = i + 1; j < STOPS - 1; j++) {
                const double before = distance(stops[i - 1], stops[i]) + distance(stops[j], stops[j + 1]);
                const double after = distance(stops[i - 1], stops[j]) + distance(stops[i], stops[j + 1]);
                if (after < before) {
                    saved += before - after;
                    reverse(&stops[i], &stops[j]);
                }
            }
        }
    }
    return (uint32_t)(saved * 1000);
}
