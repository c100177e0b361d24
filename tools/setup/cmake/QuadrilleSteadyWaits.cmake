# Makes timed waits on a condition variable use the monotonic clock. With the wall clock, a host whose clock is set back
# would stop renewing leases and publishing until the clock has caught up.
#
# A libstdc++ that was built for an old C library, such as conda-forge's, uses the wall clock. Its headers switch to the
# monotonic clock on a macro. The waits are templates, so code that links Quadrille gets the same macro.
include_guard(GLOBAL)
include(CheckCXXSymbolExists)

set(quadrille_steady_waits)
check_cxx_symbol_exists(_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT version QUADRILLE_WAITS_ARE_STEADY)
if(NOT QUADRILLE_WAITS_ARE_STEADY)
  set(CMAKE_REQUIRED_LIBRARIES -pthread)
  check_cxx_symbol_exists(pthread_cond_clockwait pthread.h QUADRILLE_HAS_CLOCKWAIT)
  unset(CMAKE_REQUIRED_LIBRARIES)
  if(NOT QUADRILLE_HAS_CLOCKWAIT)
    message(FATAL_ERROR "The C library lacks pthread_cond_clockwait, so participants would stall when the clock is set back. "
      "Build with glibc 2.30 or later in a new build folder. With conda-forge's compilers, that takes their sysroot 2.34.")
  endif()
  set(quadrille_steady_waits _GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1)
  add_compile_definitions(${quadrille_steady_waits})
endif()
