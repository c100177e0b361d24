# The toolchain file of the dev, demo and incremental presets. Clang compiles unoptimised code faster than g++,
# and gains more from a precompiled header.
# CXX or CMAKE_CXX_COMPILER selects another compiler.
if(NOT CMAKE_CXX_COMPILER AND "$ENV{CXX}" STREQUAL "")
  find_program(QUADRILLE_CLANG clang++-19)
  if(QUADRILLE_CLANG)
    set(CMAKE_CXX_COMPILER ${QUADRILLE_CLANG})
  endif()
endif()
