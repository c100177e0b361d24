# shellcheck shell=bash
# Installs what tests need, and runs CTest with shared PostgreSQL servers. Source setup.sh first.

# shellcheck source=tools/setup/lib/nats.sh
. "$(dirname "${BASH_SOURCE[0]}")/nats.sh"
# shellcheck source=tools/setup/lib/conda.sh
. "$(dirname "${BASH_SOURCE[0]}")/conda.sh"

install_for_all_tests() {
  require_node && install_missing "${test_packages[@]:?}" && alone provide_cluster_nats && alone provide_conda_environment &&
    tools/setup/install-node-packages tests/support/validators tests/system/interop tests/system/debugging/collector \
      services/javascript
}

# Files in /dev/shm count towards a container's memory limit, whatever size df reports.
can_keep_test_files_in_memory() {
  local free needed_mib=3900
  free=$(df --output=avail -m /dev/shm 2>/dev/null | tail -n 1)
  [ -w /dev/shm ] && [ "${free:-0}" -ge "$needed_mib" ] || return 1
  has_memory_beside_tests "$needed_mib" || return 1
  ! findmnt -no OPTIONS /dev/shm | grep -q noexec
}

# Test servers write much and keep nothing, so their files go to memory if it has room and allows programs.
test_folder_parent() {
  if can_keep_test_files_in_memory; then echo /dev/shm; else echo "$TMPDIR"; fi
}

# repeat_failed_assertions LOG: after a long run, CTest has printed them thousands of lines before its summary.
repeat_failed_assertions() {
  awk '
    /^[0-9]+\/[0-9]+ Test: / { name = $3; kept = ""; lines = 0; left = 0 }
    /: Failure$/ { left = 5 }
    left > 0 && left-- && lines++ < 10 { kept = kept "  " substr($0, 1, 200) "\n" }
    /^Test Failed\.$/ && kept != "" { printf "\n%s:\n%s", name, kept }' "$1"
}

# list_slowest_tests LOG
list_slowest_tests() {
  echo "The slowest tests, in seconds:"
  awk '/^[0-9]+\/[0-9]+ Test: / { name = $3 } /^Test time = / { printf "%7.0f  %s\n", $4, name }' "$1" | sort -rn | sed -n 1,15p
}

# run_tests BUILD_FOLDER CTEST_ARGUMENT...
run_tests() { timed "tests in $1" run_tests_now "$@"; }
run_tests_now() (
  jobs=$(test_slots) status=0
  folder=$(mktemp -d -p "$(test_folder_parent)")
  trap 'rm -rf "$folder"' EXIT
  chmod 755 "$folder"
  # The sanitizers judge the tests, and not the program that keeps their servers.
  TMPDIR=$folder QUADRILLE_CLUSTER_TEMPLATE=$(realpath "$1")/cluster-template TSAN_OPTIONS=report_bugs=0 LSAN_OPTIONS=detect_leaks=0 \
    "$1/bin/with-shared-servers" "$((jobs + 1))" \
    env -u TSAN_OPTIONS -u LSAN_OPTIONS ctest -j "$jobs" --output-on-failure --no-tests=error "${@:2}" || status=$?
  list_slowest_tests "$1/Testing/Temporary/LastTest.log" || true
  [ "$status" -eq 0 ] || repeat_failed_assertions "$1/Testing/Temporary/LastTest.log" || true
  exit "$status"
)

# run_quick_tests PRESET: the property tests get only their first seeds.
run_quick_tests() {
  QUADRILLE_DESIGNS=${QUADRILLE_DESIGNS:-30} QUADRILLE_SCHEDULES=${QUADRILLE_SCHEDULES:-100} \
    run_tests "build/$1" --preset "$1" -L 'unit|contract|readme' -LE full
}
