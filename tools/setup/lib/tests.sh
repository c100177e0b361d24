# shellcheck shell=bash
# Runs CTest with shared PostgreSQL servers.

# Test servers write much and keep nothing, so their files go to memory if it has room and allows programs.
test_folder_parent() {
  local free
  free=$(df --output=avail -k /dev/shm 2>/dev/null | tail -n 1)
  if [ -w /dev/shm ] && [ "${free:-0}" -ge 4000000 ] && ! findmnt -no OPTIONS /dev/shm | grep -q noexec; then
    echo /dev/shm
  else
    echo "$TMPDIR"
  fi
}

# run_tests BUILD_FOLDER CTEST_ARGUMENT...
run_tests() (
  # Tests spend much of their time waiting for servers.
  jobs=$((3 * $(nproc)))
  folder=$(mktemp -d -p "$(test_folder_parent)")
  trap 'rm -rf "$folder"' EXIT
  chmod 755 "$folder"
  TMPDIR=$folder QUADRILLE_CLUSTER_TEMPLATE=$(realpath "$1")/cluster-template \
    "$1/bin/with-shared-servers" "$((jobs + 1))" ctest -j "$jobs" --output-on-failure "${@:2}"
)
