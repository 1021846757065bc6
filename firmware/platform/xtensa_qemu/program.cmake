# k32core for the emulated Xtensa: small code everywhere but in the interpreter's loop.
enable_language(ASM)

set(MACHINE -mlongcalls -mtext-section-literals)
set(CXX_ONLY
  ${KUBE32_STRICT} -ffreestanding -fno-threadsafe-statics -ffp-contract=off -D_GLIBCXX_EXTERN_TEMPLATE=0
  # For a function's frame and whom it calls: kube32_build/measure/stacks.py adds them up.
  -fcallgraph-info=su)

sources_of(PLATFORM platform/xtensa_qemu platform/common)
list(REMOVE_ITEM PLATFORM ${CMAKE_CURRENT_SOURCE_DIR}/platform/common/new.cpp) # heap.cpp has them
add_executable(k32core ${SOURCES} ${DRIVER} ${PLATFORM} platform/xtensa_qemu/start.S)
set_target_properties(k32core PROPERTIES SUFFIX .elf)
target_include_directories(k32core PRIVATE include ${KUBE32_GENERATED})
target_compile_options(k32core PRIVATE ${MACHINE} "$<$<COMPILE_LANGUAGE:CXX>:${CXX_ONLY}>" -Os)

# Half of the compiler's time goes into these.
target_precompile_headers(k32core PRIVATE
  <algorithm> <array> <cstdint> <cstring> <memory> <optional> <span> <string> <string_view> <utility> <vector>)
set_source_files_properties(src/wasm/interpreter.cpp platform/common/sha256.cpp platform/xtensa_qemu/strings.cpp
  platform/xtensa_qemu/heap.cpp platform/xtensa_qemu/maths.cpp platform/xtensa_qemu/library.cpp
  PROPERTIES SKIP_PRECOMPILE_HEADERS ON) # compiled differently, or what those headers are made of

set_source_files_properties(src/wasm/interpreter.cpp PROPERTIES
  COMPILE_OPTIONS "${KUBE32_INTERPRETER_FLAGS};${KUBE32_INTERPRETER_XTENSA_FLAGS}")
# Early scheduling interleaves the rounds, which then spill registers.
set_source_files_properties(platform/common/sha256.cpp PROPERTIES COMPILE_OPTIONS "-O2;-fno-schedule-insns")
# What the C library's functions are made of must not call them.
set_source_files_properties(platform/xtensa_qemu/strings.cpp PROPERTIES
  COMPILE_OPTIONS "-O2;-fno-builtin;-fno-tree-loop-distribute-patterns")
set_source_files_properties(platform/xtensa_qemu/heap.cpp platform/xtensa_qemu/maths.cpp PROPERTIES
  COMPILE_OPTIONS "-O2;-fno-builtin")

set(SCRIPT ${CMAKE_CURRENT_LIST_DIR}/memory.ld)
set_target_properties(k32core PROPERTIES LINK_DEPENDS "${SCRIPT};${KUBE32_TOOLCHAIN}/libpieces.a")
target_link_options(k32core PRIVATE -fno-use-linker-plugin -nostdlib -T ${SCRIPT} -Wl,--no-warn-rwx-segments,--gc-sections,-Map=k32core.map)
target_link_libraries(k32core PRIVATE ${KUBE32_TOOLCHAIN}/libpieces.a)
