"""kube32-cli test --coverage counts the lines of C and C++."""

import re

import pytest

from tests.e2e.coverage.support import calls_in, counted_in, expected_in, run

IN_C = {
    "main.c": """\
#include "runtime/kube32.h"
#include "sums.h"
static char request[512];
K32_EXPORT("k32_alloc") char *k32_alloc(uint32_t size) {  // =5
    return size <= sizeof request ? request : 0;  // =5
}
static int sign_of(int value) {  // =4
    int sign;
    if (value < 0)  // =4
        sign = -1;  // =0
    else
        sign = 1;  // =4
    return sign;  // =4
}
K32_EXPORT("k32_handle") int32_t k32_handle(const char *text, uint32_t length) {  // =5
    if (kube32_path_is(text, "/crash")) {  // =5
        volatile int before = 1;  // =1
        if (before)  // =1
            __builtin_trap();  // =1
        return 500;  // =0
    }
    switch (sign_of((int)length)) {  // =4
    case 1:
        length = 3;  // =4
        break;  // =4
    default:
        length = 0;  // =0
    }
    return kube32_respond(200, "text/plain", sum_below(length) == 1 ? "one" : "other");  // =4
}
""",
    "sums.h": """\
static inline int sum_below(int limit) {  // =4
    int sum = 0;  // =4
    for (int i = 0; i < limit; i++) {  // =16
        if (i == 2)  // =12
            continue;  // =4
        sum += i;  // =8
    }
    return sum;  // =4
}
static inline int never_inlined(void) {  // =0
    return 1;  // =0
}
""",
    "src/größe a.c": """\
int dropped_by_the_linker(int value) {  // =0
    return value + 1;  // =0
}
""",
    "test.yaml": """\
steps:
- request: {path: /, contains: one}
- power-cut
- request: /
- migrate
- request: /
""",
    "tests/crash.yaml": "steps:\n- request: /\n- restart\n- advance: 1s\n- request: /crash\n",
}
IN_CXX = {
    "main.cpp": """\
#include "runtime/kube32.h"
template <class T> static T twice(T value) {  // =4
    return value + value;  // =4
}
struct Lamp {
    Lamp() {  // =2
        level = twice(1) + int(twice(0.5));  // =2
    }
    int unused() const {  // =0
        return level;  // =0
    }
    int level;
};
static Lamp lamp;  // =2
int main() {  // =2
    kube32_log(lamp.level == 3 ? "constructed" : "wrong");  // =2
    esp32_delay_ms(3600000);  // =2
    return 0;  // =0
}
""",
    "test.yaml": "steps:\n- advance: 1s\n- power-cut\n- advance: 1s\n- wait: {log: constructed}\n",
}
# The optimizer removes the table from the usual build, which therefore runs with little more than its stack.
NEAR_ITS_LIMIT = {
    "main.c": """\
#include "runtime/kube32.h"
static char request[512];
static struct { unsigned char bytes[20000]; } table;
K32_EXPORT("k32_alloc") char *k32_alloc(uint32_t size) { return size <= sizeof request ? request : 0; }  // =2
K32_EXPORT("k32_handle") int32_t k32_handle(const char *text, uint32_t length) {  // =2
    if (table.bytes[19000 + length % 1]) {  // =2
        text = 0;  // =1
    }
    table.bytes[19000 + (length > 9999)] = 1;  // =2
    return kube32_respond(200, "text/plain", "done");  // =2
}
""",
    "pod.yaml": """\
apiVersion: v1
kind: Pod
metadata: {name: tight}
spec:
  containers:
    - {name: tight, image: "wasm://inline/tight", resources: {limits: {memory: 9Ki}}}
""",
    "test.yaml": "hardware: cardputer\nsteps:\n- request: /\n- migrate\n- request: /\n",
}


@pytest.mark.parametrize("compiler", ["the first that is found", "ziglang"])
def test_all_tests_add_up_across_kills_a_migration_and_a_crash(tmp_path, compiler):
    folder = tmp_path / "app"
    variables = {"PATH": str(tmp_path)} if compiler == "ziglang" else {}
    printed = run(folder, IN_C, code=1, **variables)
    assert counted_in(folder) == expected_in(IN_C)
    assert calls_in(folder) == {
        "k32_alloc": 5,
        "k32_handle": 5,
        "sign_of": 4,
        "sum_below": 4,
        "never_inlined": 0,
        "dropped_by_the_linker": 0,
    }
    assert re.search(r"\nmain\.c +15 of 18 +83% +10, 20, 27\n", printed), printed
    assert re.search(r"\ntotal +22 of 29 +75%\n", printed), printed
    assert re.search(r"k32_handle.*main\.c:19", printed), printed


def test_cxx_whose_main_never_returns_keeps_its_counts_when_the_power_fails(tmp_path):
    folder = tmp_path / "app"
    run(folder, IN_CXX)
    assert counted_in(folder) == expected_in(IN_CXX)


def test_the_memory_limit_applies_to_the_usual_build(tmp_path):
    folder = tmp_path / "app"
    run(folder, NEAR_ITS_LIMIT)
    assert counted_in(folder) == expected_in(NEAR_ITS_LIMIT)
