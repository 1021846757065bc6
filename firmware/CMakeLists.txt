# The firmware's portable core, its driver k32core and its unit tests. `kube32-build build` runs this with one of:
#   (nothing)          a process of this machine
#   KUBE32_CAPPED=ON   the same in 32 bits, with the heap of the board that KUBE32_GENERATED is for
#   the toolchain file platform/xtensa_qemu/toolchain.cmake: the emulated Xtensa
cmake_minimum_required(VERSION 3.20)
project(kube32 CXX C)

set(KUBE32_GENERATED "" CACHE PATH "Folder of the headers that are rendered from the contract")
option(KUBE32_CAPPED "In 32 bits, with the heap of a board" OFF)
option(KUBE32_INTERPRETER_IN_IRAM "The interpreter's loop lies in the chip's instruction RAM" OFF)
option(KUBE32_CORE_ONLY "Only k32core, without mbedTLS and doctest" OFF)
option(KUBE32_ALONE "Compile each file alone" OFF)
option(KUBE32_FUZZ "Build the fuzz targets (clang with libFuzzer)" OFF)
set(KUBE32_MBEDTLS "" CACHE PATH "With KUBE32_CAPPED: the folder that has include/ and lib/ of mbedTLS in 32 bits")
set(KUBE32_OPTIMIZE_NODE -O1 CACHE STRING "The optimization level of the node's libraries, k32core's driver and the unit tests")
set(KUBE32_SANITIZE "" CACHE STRING "Sanitizers, as -fsanitize= takes them")
if(NOT KUBE32_GENERATED)
  message(FATAL_ERROR "KUBE32_GENERATED is not set; use `make firmware` or `kube32-build build`")
endif()

include(flags.cmake)
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
add_compile_options(${KUBE32_WARNINGS})
add_compile_options("$<$<COMPILE_LANGUAGE:CXX>:${KUBE32_FLAGS}>")
# All clones and boards share ccache's objects, so an object must not depend on the path of its clone.
set(CMAKE_UNITY_BUILD_RELOCATABLE ON) # ignored before CMake 4
if(CMAKE_CXX_COMPILER_LAUNCHER)
  add_compile_options(-fdebug-prefix-map=${CMAKE_BINARY_DIR}=.)
  if(CMAKE_CXX_COMPILER_ID MATCHES Clang)
    set(CMAKE_DISABLE_PRECOMPILE_HEADERS ON) # clang's refer to their inputs by absolute paths
  endif()
endif()
if(KUBE32_SANITIZE)
  add_compile_options(-fsanitize=${KUBE32_SANITIZE} -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${KUBE32_SANITIZE})
  if(KUBE32_SANITIZE MATCHES undefined)
    add_compile_options(-fno-sanitize-recover=undefined)
  endif()
endif()
if(KUBE32_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()
if(KUBE32_CAPPED)
  # Numbers as on the chip: 32-bit addresses, 64-bit values aligned to 8, floats that are no longer than they should be.
  # The kernel headers of both widths lie where a 32-bit compiler does not look.
  add_compile_options(-m32 -malign-double -msse2 -mfpmath=sse -idirafter /usr/include/${CMAKE_LIBRARY_ARCHITECTURE})
  # Memory is what counts here: quicker code is not worth the compiler's time.
  add_compile_options(-O1)
  add_link_options(-m32)
endif()

# The rooms. A new file in a room is found by itself.
function(sources_of into)
  set(found)
  foreach(folder ${ARGN})
    file(GLOB files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*.cpp)
    string(MAKE_C_IDENTIFIER ${folder} group)
    set_property(SOURCE ${files} PROPERTY UNITY_GROUP ${group})
    list(APPEND found ${files})
  endforeach()
  set(${into} ${found} PARENT_SCOPE)
endfunction()
# The same, with all subfolders.
function(sources_below into)
  list(TRANSFORM ARGN APPEND /*.cpp OUTPUT_VARIABLE patterns)
  file(GLOB_RECURSE folders CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} ${patterns})
  list(TRANSFORM folders REPLACE "/[^/]+$" "")
  list(REMOVE_DUPLICATES folders)
  sources_of(found ${folders})
  set(${into} ${found} PARENT_SCOPE)
endfunction()
sources_of(SOURCES src/base src/formats src/json src/storage src/wasm src/wasm/abi src/wasm/native)
set_property(SOURCE src/wasm/interpreter.cpp APPEND PROPERTY
  COMPILE_DEFINITIONS KUBE32_INTERPRETER_IN_IRAM=$<BOOL:${KUBE32_INTERPRETER_IN_IRAM}>)
sources_of(DRIVER core)
sources_of(TESTS tests)
set(NATIVE_CHECKER core/native_checker.cpp core/native_thunks.cpp core/session_native.cpp core/xtensa_decoder.cpp)
# These use the compiler's short names, which would clash with those of other files.
set_source_files_properties(${NATIVE_CHECKER} tests/native_checker_test.cpp tests/native_code_test.cpp
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

if(CMAKE_CROSSCOMPILING)
  include(platform/xtensa_qemu/program.cmake)
  return()
endif()

# --- this machine

add_library(kube32 STATIC ${SOURCES} platform/posix/files.cpp platform/posix/mutex.cpp platform/common/external_ram.cpp)
target_include_directories(kube32 PUBLIC include ${KUBE32_GENERATED})
if(KUBE32_CAPPED OR KUBE32_CORE_ONLY)
  target_sources(kube32 PRIVATE platform/common/sha256.cpp)
else()
  target_sources(kube32 PRIVATE platform/mbedtls/sha256.cpp)
  target_link_libraries(kube32 PUBLIC mbedcrypto)
endif()
# In 32 bits GCC 12 breaks down over the loop when it optimizes more, and speed does not matter there.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND NOT KUBE32_CAPPED AND CMAKE_BUILD_TYPE STREQUAL Release)
  # The parameter gives each handler its own copy of the dispatch.
  set_source_files_properties(src/wasm/interpreter.cpp PROPERTIES
    COMPILE_OPTIONS "${KUBE32_INTERPRETER_FLAGS};--param=max-goto-duplication-insns=40")
elseif(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # One jump for all handlers compiles much faster.
  set_property(SOURCE src/wasm/interpreter.cpp APPEND PROPERTY COMPILE_OPTIONS -O1)
  set_property(SOURCE src/wasm/interpreter.cpp PROPERTY SKIP_PRECOMPILE_HEADERS ON)
  set_property(SOURCE src/wasm/interpreter.cpp APPEND PROPERTY COMPILE_DEFINITIONS KUBE32_SHARED_DISPATCH)
endif()
if(CMAKE_CXX_COMPILER_ID MATCHES Clang AND KUBE32_SANITIZE MATCHES undefined)
  # To watch undefined behaviour and each edge in a function of a thousand labels takes clang minutes; addresses take seconds.
  set_source_files_properties(src/wasm/interpreter.cpp PROPERTIES
    COMPILE_OPTIONS "-fno-sanitize=undefined,fuzzer-no-link" SKIP_PRECOMPILE_HEADERS ON)
endif()

if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND KUBE32_SANITIZE MATCHES thread)
  # GCC 12 breaks down over the loop, which no two threads share.
  set_property(SOURCE src/wasm/interpreter.cpp APPEND PROPERTY COMPILE_OPTIONS -fno-sanitize=thread)
endif()

# A program has the machine's heap, or one that is counted. Sanitizers want the first: they have a heap of their own.
set(UNCOUNTED platform/common/uncounted.cpp platform/posix/heap.cpp)
function(count_heap program)
  if(KUBE32_SANITIZE OR APPLE)
    target_sources(${program} PRIVATE ${UNCOUNTED})
  else()
    target_sources(${program} PRIVATE platform/counted/heap.cpp platform/counted/region.cpp platform/common/new.cpp)
    target_link_options(${program} PRIVATE -Wl,--wrap=main)
  endif()
endfunction()

# Each folder is one translation unit, which takes a third of the time, so file-local names must be unique in their
# folder. `make includes` compiles each file alone.
function(compile_together target)
  if(NOT KUBE32_ALONE)
    get_target_property(kind ${target} TYPE)
    if(kind STREQUAL STATIC_LIBRARY)
      target_precompile_headers(${target} PRIVATE
        <algorithm> <array> <cstdint> <cstring> <memory> <optional> <span> <string> <string_view> <utility> <vector>)
    endif()
    set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
    target_compile_options(${target} PRIVATE -Wno-shadow)
    if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
      target_compile_options(${target} PRIVATE -Wno-subobject-linkage)
    endif()
  endif()
endfunction()
compile_together(kube32)

add_executable(k32core ${DRIVER})
compile_together(k32core)
target_link_libraries(k32core PRIVATE kube32)
target_compile_options(k32core PRIVATE ${KUBE32_OPTIMIZE_NODE})
if(KUBE32_CAPPED)
  count_heap(k32core)
else()
  target_sources(k32core PRIVATE ${UNCOUNTED})
endif()
# k32core with an interpreter that counts what it runs. Its object takes the place of the library's.
add_executable(k32profile EXCLUDE_FROM_ALL ${DRIVER} ${UNCOUNTED} profile/profile.cpp profile/interpreter.cpp)
compile_together(k32profile)
target_link_libraries(k32profile PRIVATE kube32)
target_compile_options(k32profile PRIVATE -O1)
set_source_files_properties(profile/interpreter.cpp PROPERTIES COMPILE_OPTIONS -O0)
if(KUBE32_CORE_ONLY)
  return()
endif()

# The node: where there are sockets, and mbedTLS of the same width.
if(KUBE32_MBEDTLS OR NOT KUBE32_CAPPED)
  sources_of(NET src/async src/net)
  add_library(kube32_net STATIC ${NET} platform/posix/addresses.cpp platform/posix/lookup.cpp
    platform/posix/receive_window.cpp platform/posix/send_queue.cpp platform/posix/system.cpp)
  sources_below(NODE src/api src/client src/controllers src/hardware src/kubelet src/mqtt src/proxy node)
  list(FILTER NODE EXCLUDE REGEX "/src/kubelet/native/") # only a chip can run native code
  add_library(kube32_node STATIC ${NODE} platform/posix/image_data.cpp)
  target_include_directories(kube32_node PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
  if(KUBE32_CAPPED)
    target_include_directories(kube32_net SYSTEM PUBLIC ${KUBE32_MBEDTLS}/include)
    target_link_directories(kube32_net PUBLIC ${KUBE32_MBEDTLS}/lib/i386-linux-gnu)
  endif()
  target_link_libraries(kube32_net PUBLIC kube32 mbedtls mbedx509 mbedcrypto)
  target_link_libraries(kube32_node PUBLIC kube32_net)
  foreach(library kube32_net kube32_node)
    compile_together(${library})
    target_compile_options(${library} PRIVATE ${KUBE32_OPTIMIZE_NODE}) # they mostly wait for sockets and pods
  endforeach()
  if(NOT KUBE32_ALONE)
    # Most of the node's folders include these.
    target_precompile_headers(kube32_node PRIVATE <deque> <functional> <unordered_map>
      <kube32/api/call.hpp> <kube32/api/cluster.hpp> <kube32/async/tasks.hpp> <kube32/net/client.hpp>)
  endif()
  if(CMAKE_CXX_COMPILER_ID MATCHES Clang AND KUBE32_SANITIZE MATCHES undefined)
    target_compile_options(kube32_net PUBLIC -fno-sanitize=function) # clang 14 cannot do it with coroutines
  endif()

  sources_below(PROGRAM platform/posix/node)
  add_executable(k32node ${PROGRAM})
  target_link_libraries(k32node PRIVATE kube32_node)
  compile_together(k32node)
  if(KUBE32_CAPPED)
    count_heap(k32node)
    if(NOT KUBE32_SANITIZE)
      target_sources(k32node PRIVATE platform/counted/wifi.cpp)
      set_property(SOURCE platform/counted/wifi.cpp PROPERTY SKIP_UNITY_BUILD_INCLUSION ON)
      target_compile_definitions(k32node PRIVATE KUBE32_WIFI_MODEL)
      target_link_options(k32node PRIVATE
        -Wl,--wrap=connect,--wrap=accept,--wrap=close,--wrap=poll,--wrap=recv,--wrap=recvmsg,--wrap=send)
    endif()
  else()
    target_sources(k32node PRIVATE ${UNCOUNTED} platform/common/new.cpp)
    # For releases: the same objects, with mbedTLS linked in. A static glibc could not safely load the host's name
    # resolvers, and Debian 12's static libstdc++ needs a newer glibc than Ubuntu 22.04 has.
    add_executable(k32node-portable EXCLUDE_FROM_ALL $<TARGET_OBJECTS:k32node>)
    add_dependencies(k32node-portable k32node)
    set_target_properties(k32node-portable PROPERTIES LINKER_LANGUAGE CXX)
    target_link_libraries(k32node-portable PRIVATE
      $<TARGET_FILE:kube32_node> $<TARGET_FILE:kube32_net> $<TARGET_FILE:kube32>
      -l:libmbedtls.a -l:libmbedx509.a -l:libmbedcrypto.a)
    target_link_options(k32node-portable PRIVATE -s)
  endif()
endif()

# The unit tests of what the driver's verbs do not reach: threads, a heap that is full, a node's pods.
find_package(Threads REQUIRED)
if(KUBE32_CAPPED)
  # The others store more than a board without PSRAM could.
  list(FILTER TESTS INCLUDE REGEX "/(main|heap_test|flash_log_test|persist_policy_test)\\.cpp$")
endif()
add_executable(k32tests ${TESTS})
if(NOT KUBE32_CAPPED)
  target_sources(k32tests PRIVATE ${NATIVE_CHECKER})
endif()
compile_together(k32tests)
set_source_files_properties(tests/main.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON) # doctest itself
target_link_libraries(k32tests PRIVATE kube32 Threads::Threads)
target_compile_options(k32tests PRIVATE ${KUBE32_OPTIMIZE_NODE})
# Only this object has the clone's path.
set(EXAMPLES ${CMAKE_CURRENT_BINARY_DIR}/examples_folder.cpp)
file(CONFIGURE OUTPUT ${EXAMPLES} CONTENT "const char *examples_folder = \"${CMAKE_CURRENT_SOURCE_DIR}/../examples/\";\n")
if(TARGET kube32_node AND NOT KUBE32_CAPPED)
  sources_below(NODE_TESTS tests/node)
  target_sources(k32tests PRIVATE ${NODE_TESTS})
  target_link_libraries(k32tests PRIVATE kube32_node)
  target_sources(k32tests PRIVATE ${EXAMPLES})
  add_executable(k32api EXCLUDE_FROM_ALL tests/api_driver/main.cpp ${UNCOUNTED})
  target_link_libraries(k32api PRIVATE kube32_node)
  target_compile_options(k32api PRIVATE -O0)
  include(tests/card/target.cmake)
  include(tests/native_cache/target.cmake)

  # The control plane with a fake clock and scripted kubelets, for tests/contract/controllers.
  set(CLOCK _ZN6kube328platform12monotonic_nsEv)
  set(PLACE _ZNK6kube323api11Credentials13kubelet_placeESt17basic_string_viewIcSt11char_traitsIcEES5_t)
  add_executable(k32scripted EXCLUDE_FROM_ALL tests/scripted/main.cpp ${UNCOUNTED})
  target_link_libraries(k32scripted PRIVATE kube32_node)
  target_compile_options(k32scripted PRIVATE -O0)
  target_compile_definitions(k32scripted PRIVATE KUBE32_MONOTONIC_NS="${CLOCK}" KUBE32_KUBELET_PLACE="${PLACE}")
  target_link_options(k32scripted PRIVATE -Wl,--wrap=poll,--wrap=${CLOCK},--wrap=${PLACE})
endif()
count_heap(k32tests)
if(KUBE32_CAPPED)
  # Its stack for signals would take a third of a small board's heap.
  target_compile_definitions(k32tests PRIVATE DOCTEST_CONFIG_NO_POSIX_SIGNALS)
endif()

if(KUBE32_FUZZ)
  sources_of(TARGETS fuzz)
  foreach(source ${TARGETS})
    get_filename_component(name ${source} NAME_WE)
    add_executable(${name} ${source} ${UNCOUNTED})
    target_link_libraries(${name} PRIVATE kube32_net)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  endforeach()
  sources_of(VALUES src/api/json)
  target_sources(fuzz_x509 PRIVATE src/api/identity/x509.cpp ${VALUES})
  # Its own copy of the op table makes the translator emit the bytecode of a chip. The compiler declines this
  # machine's fused 64-bit branches.
  target_sources(fuzz_native PRIVATE ${NATIVE_CHECKER} src/wasm/ops.cpp)
  target_compile_definitions(fuzz_native PRIVATE K32_FAR=1)
  set_property(SOURCE src/wasm/ops.cpp PROPERTY SKIP_UNITY_BUILD_INCLUSION ON)
  target_sources(fuzz_mqtt PRIVATE src/mqtt/packets.cpp)
  target_sources(fuzz_kubelet PRIVATE ${EXAMPLES})
  foreach(name fuzz_api fuzz_kubelet)
    target_link_libraries(${name} PRIVATE kube32_node)
  endforeach()
  foreach(name fuzz_api fuzz_kubelet fuzz_tls)
    target_link_options(${name} PRIVATE
      -Wl,--wrap=poll -Wl,--wrap=_ZN6kube328platform12monotonic_nsEv) # fuzz/turned_clock.hpp
  endforeach()
  # Who fuzzes the readers does not wait for the whole node.
  set_target_properties(kube32_node k32core k32node k32tests fuzz_api fuzz_kubelet PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
