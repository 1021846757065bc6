# k32nativecache: the kubelet's cache of native code on a flash in memory, for tests/contract/native/test_cache.py.
add_executable(k32nativecache EXCLUDE_FROM_ALL tests/main.cpp tests/native_cache/cache_test.cpp
  src/kubelet/native/engine.cpp src/kubelet/native/native_code.cpp src/kubelet/native/probe.cpp
  src/kubelet/native/stored_code.cpp)
target_link_libraries(k32nativecache PRIVATE kube32_node)
target_compile_options(k32nativecache PRIVATE -O0)
count_heap(k32nativecache)
target_link_options(k32nativecache PRIVATE
  -Wl,--wrap=poll,--wrap=_ZN6kube328platform12monotonic_nsEv # fuzz/turned_clock.hpp
  -Wl,--wrap=_ZN6kube324wasm6native7entriesEv)
