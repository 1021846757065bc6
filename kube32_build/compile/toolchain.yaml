# The cross-compiler for the ESP32-S3's core, from Debian 12: stock lx106 compiler and binutils, taught a windowed core with
# floating point. Files from source packages are pinned by SHA-256.
release: bookworm
# A program or file of each package, then the package.
packages:
  xtensa-lx106-elf-g++: gcc-xtensa-lx106
  xtensa-lx106-elf-as: binutils-xtensa-lx106
  qemu-system-xtensa: qemu-system-misc
  gcc: gcc
  cmake: cmake
  patchelf: patchelf
  xz: xz-utils
  /usr/src/binutils/binutils-2.40.tar.xz: binutils-source
  /usr/src/gcc-12/gcc-12.2.0-dfsg.tar.xz: gcc-12-source
  /usr/include/newlib/c++/12.2.1/span: libstdc++-arm-none-eabi-dev
  /usr/lib/xtensa-lx106-elf/include/stdlib.h: picolibc-xtensa-lx106-elf
# The compiler of the next release uses all instructions of the core: hardware loops, floating point, atomics. Its packages
# are unpacked, with the libraries that its programs need.
newer:
  release: trixie
  packages: [gcc-xtensa-lx106, libc6, libgcc-s1, libgmp10, libisl23, libmpc3, libmpfr6, libstdc++6, libzstd1, zlib1g]
  programs: [usr/bin/xtensa-lx106-elf-*, usr/lib*/gcc/xtensa-lx106-elf/*/cc1*, usr/lib*/gcc/xtensa-lx106-elf/*/collect2]
includes:
  c: [/usr/lib/xtensa-lx106-elf/include]
  c++: [/usr/include/newlib/c++/12.2.1, /usr/include/newlib/c++/12.2.1/arm-none-eabi, /usr/include/newlib/c++/12.2.1/backward]
# The emulator's source package has the tables of the core that it emulates.
source_package: qemu
sources:
  - archive: qemu_7.2+dfsg.orig.tar.xz
    files:
      xtensa-modules.c.inc: {path: target/xtensa/core-de233_fpu/xtensa-modules.c.inc, sha256: 70717c4060f356ad038def74241c4de76cbd57758edd19616ad449222a04d0a7}
      core-isa.h:           {path: target/xtensa/core-de233_fpu/core-isa.h, sha256: 21459ef9f847f63c6e3478186df806307fc2e4b2730220cba32dfce1bddfc1f8}
  - archive: /usr/src/binutils/binutils-2.40.tar.xz
    files:
      xtensa-isa-internal.h: {path: include/xtensa-isa-internal.h, sha256: 5b5bc28734bcccc1e5c11db64361984d49cbf9942602b242ec1d1f019b3b2ff8}
      xtensa-isa.h:          {path: include/xtensa-isa.h, sha256: 57d6f09e8b2381b2dbad8e552d86b4f684f6c982ae814ba0eb561cf215761ad1}
      xtensa-dynconfig.h:    {path: include/xtensa-dynconfig.h, sha256: c242a0c52df758b14d98f5b17ed9400fd4caf4d45ba881a692fe8c966a2ad359}
      ansidecl.h:            {path: include/ansidecl.h, sha256: fe1b2660b8393691c6e89f0099cfe0b0287a4eccaccd84ea9cdcfb9afc050aa6}
  - archive: /usr/src/gcc-12/gcc-12.2.0-dfsg.tar.xz
    files:
      lib1funcs.S:           {path: libgcc/config/xtensa/lib1funcs.S, sha256: 5e501c76ae7c72bf3075629ee856e63cbded6de71c287e5a92bff0d73ceb3089}
      ieee754-sf.S:          {path: libgcc/config/xtensa/ieee754-sf.S, sha256: 94ef85bf059969b5ef4b34d97ba104d4ac0532b9b5045322a0ce573ac3033071}
      ieee754-df.S:          {path: libgcc/config/xtensa/ieee754-df.S, sha256: cf478fa6af966228eeaa25c72e88fb383bba7447483c58bab3905c23df40f7bd}
      xtensa-config.lx106.h: {path: include/xtensa-config.h, sha256: 6bfd56a34875b2c2950b6150b6b3db75374bc117319f7ab757132466131d20cf}
# Pieces of the compiler's library, assembled for the windowed ABI: integer and floating-point arithmetic.
pieces: >-
  _mulsi3 _divsi3 _modsi3 _udivsi3 _umodsi3 _umulsidi3 _clz _clzsi2 _ctzsi2 _ffssi2 _ashldi3 _ashrdi3 _lshrdi3 _bswapsi2
  _bswapdi2 _negsf2 _addsubsf3 _mulsf3 _divsf3 _cmpsf2 _fixsfsi _fixsfdi _fixunssfsi _fixunssfdi _floatsisf _floatunsisf
  _floatdisf _floatundisf _negdf2 _addsubdf3 _muldf3 _divdf3 _cmpdf2 _fixdfsi _fixdfdi _fixunsdfsi _fixunsdfdi _floatsidf
  _floatunsidf _floatdidf _floatundidf _truncdfsf2 _extendsfdf2
