// The module `random`, which also notes whether the program has set its own seed.
#include "port.h"

static bool has_own_seed;

// Only `seed` uses these two.
#define pod_random() (has_own_seed = false, pod_random())
#define mp_obj_get_int_truncated(seed) (has_own_seed = true, mp_obj_get_int_truncated(seed))
#include "extmod/modrandom.c"
#undef pod_random
#undef mp_obj_get_int_truncated

void reseed_random(void) {
    if (!has_own_seed) {
        yasmarang_pad = pod_random();
    }
}
