# shellcheck shell=bash
# Decides how many compilers and tests run at once. A laptop or a container often has many cores and little memory.

# limits_of_cgroup MOUNT GROUP FILE...: prints these files of the group and of its ancestors, whose limits also apply.
# A container may see only its own group, at the top of the mount.
limits_of_cgroup() {
  local mount=$1 group=${2%/} file
  while true; do
    for file in "${@:3}"; do cat "$mount$group/$file" 2>/dev/null || true; done
    [ -n "$group" ] || return 0
    group=${group%/*}
  done
}

# cgroup_memory_limits ROOT: prints the limits of this process in bytes, from cgroup v1 and v2.
cgroup_memory_limits() {
  local controllers group
  [ -r "$1/proc/self/cgroup" ] || return 0
  while IFS=: read -r _ controllers group; do
    case ,$controllers, in
      ,,) limits_of_cgroup "$1/sys/fs/cgroup" "$group" memory.max memory.high ;;
      *,memory,*) limits_of_cgroup "$1/sys/fs/cgroup/memory" "$group" memory.limit_in_bytes ;;
    esac
  done <"$1/proc/self/cgroup"
}

# memory_mib_in ROOT: prints the available memory of the machine whose /proc and /sys are in ROOT, or a lower limit.
memory_mib_in() {
  local lowest limit
  lowest=$(awk '$1 == "MemAvailable:" { print int($2 / 1024) }' "$1/proc/meminfo")
  for limit in $(cgroup_memory_limits "$1"); do
    [ "$limit" != max ] || continue
    limit=$((limit / 1024 / 1024))
    [ "$limit" -ge "$lowest" ] || lowest=$limit
  done
  echo "$lowest"
}

usable_memory_mib() { memory_mib_in /; }

# jobs_that_fit WANTED MIB_PER_JOB: prints at least 1.
jobs_that_fit() {
  local jobs
  jobs=$(($(usable_memory_mib) / $2))
  [ "$jobs" -le "$1" ] || jobs=$1
  [ "$jobs" -ge 1 ] || jobs=1
  echo "$jobs"
}

# g++ needs this much for the largest unit.
compiler_jobs() { jobs_that_fit "$(nproc)" 2700; }

# A slot of CTest holds a test, its nats-server and a PostgreSQL server.
mib_per_test_slot=600

# Tests spend much of their time waiting for servers. A test that keeps a core busy takes more slots; see tests/weights.cmake.
test_slots() { jobs_that_fit "$((3 * $(nproc)))" "$mib_per_test_slot"; }

# has_memory_beside_tests MIB
has_memory_beside_tests() { [ "$(usable_memory_mib)" -ge "$(($(test_slots) * mib_per_test_slot + $1))" ]; }
