# Sourced by tools/demo and tools/test: installs what is missing and builds. Leaves services, ports and users as they are.

say() { printf '%s\n' "$*" >&2; }

# What the programs are built with, by Debian package; tools/setup/image installs these.
build_packages=(
  ninja-build pkg-config patch ca-certificates
  protobuf-compiler libprotobuf-dev libprotoc-dev
  libnats-dev libpqxx-dev libpq-dev
  libspdlog-dev prometheus-cpp-dev libcli11-dev nlohmann-json3-dev libcpp-httplib-dev libcurl4-openssl-dev
  libboost-dev libssl-dev uuid-dev libjemalloc-dev zlib1g-dev libbrotli-dev libzstd-dev libyaml-cpp-dev
)

# What a first build, the demo and the packages need besides.
packages=(
  "${build_packages[@]}"
  nats-server postgresql graphviz
  libgtest-dev libgmock-dev
  ccache mold dpkg-dev file curl util-linux
)

# What tools/site needs.
site_packages=(mkdocs python3-pygments doxygen)

# For sanitizers, fuzzers and coverage. Without LLVM's symbolizer, no suppression matches a function's name.
sanitizer_packages=(clang-22 libclang-rt-22-dev llvm-22)

# What `tools/test --all` needs besides.
test_packages=("${packages[@]}" "${site_packages[@]}" "${sanitizer_packages[@]}" chromium librsvg2-bin gdb openssl prometheus man-db mandoc plantuml systemd pgbouncer nginx-light clang-tidy-22 shellcheck git jq)

# What tools/lint needs besides.
lint_packages=("${packages[@]}" clang-format-22 clang-tidy-22 shellcheck flake8 mypy)

missing_packages() {
  local package
  for package in "$@"; do
    [ "$(dpkg-query -W -f='${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || printf '%s\n' "$package"
  done
}

as_root() { if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi; }

# hold_off FILE LINE ...: holds off what a package does by itself, unless somebody else's file is there. It goes at the end of the
# script at the latest, however that comes.
held_off=()
hold_off() {
  local file=$1
  shift
  [ ! -e "$file" ] || return 0
  held_off+=("$file")
  printf '%s\n' "$@" | as_root install -D -m 755 /dev/stdin "$file"
}

let_go() {
  [ "${#held_off[@]}" -eq 0 ] || as_root rm -f "${held_off[@]}" || say "Remove these, or servers will not start: ${held_off[*]}"
  held_off=()
}

apt_get() {
  as_root env DEBIAN_FRONTEND=noninteractive apt-get -q "$@" >"$setup_log" 2>&1 </dev/null ||
    { tail -n 15 "$setup_log" >&2; say "apt-get failed (above). Fix it and run this again."; return 2; }
}

# apt-get fails if any source fails, but it has then still read the others. Debian's own are enough.
update_package_lists() {
  as_root apt-get -q update >"$setup_log" 2>&1 </dev/null && return
  tail -n 15 "$setup_log" >&2
  say "apt-get could not read every package source (above). Continuing with the others."
}

# refuse_removals PACKAGE ...: fails if apt would remove anything to install these.
refuse_removals() {
  local removed
  removed=$(apt-get --simulate install --no-install-recommends -o APT::Get::AutomaticRemove=false "$@" 2>/dev/null |
    awk '$1 == "Remv" || $1 == "Purg" { printf " %s", $2 }') || true
  [ -n "$removed" ] || return 0
  say "Nothing was installed, because apt would remove:$removed"
  say "If you can do without them, run as root: apt-get install --no-install-recommends $*"
  say "To keep them, take the dependencies from conda-forge; see framework/docs/start/installation.md."
  return 2
}

# Debian starts a server when its package is installed, and whenever the machine starts; PostgreSQL gets a database cluster.
install_quietly() {
  local server new_servers status=0
  refuse_removals "$@" || return
  # Includes servers that arrive as dependencies. A server that is already installed keeps its state.
  new_servers=$(missing_packages nats-server prometheus pgbouncer nginx-common)
  hold_off /usr/sbin/policy-rc.d '#!/bin/sh' 'exit 101'
  hold_off /etc/postgresql-common/createcluster.conf 'create_main_cluster = false'
  apt_get install -y --no-remove --no-install-recommends -o Dpkg::Options::=--force-confold -o DPkg::Lock::Timeout=600 "$@" || status=$?
  let_go
  for server in $new_servers; do
    [ -n "$(missing_packages "$server")" ] || as_root systemctl disable "${server%-common}" >/dev/null 2>&1 || true
  done
  return "$status"
}

# alone COMMAND ...: after any other script that installs or builds in this tree; they would break each other's build.
alone() {
  mkdir -p build
  {
    flock -n 9 || { say "Waiting for another script that builds here ..."; flock 9; }
    "$@" 9>&-
  } 9>build/lock
}

. "$(dirname "${BASH_SOURCE[0]}")/jobs.sh"
. "$(dirname "${BASH_SOURCE[0]}")/programs.sh"
. "$(dirname "${BASH_SOURCE[0]}")/progress.sh"
# shellcheck source=tools/setup/lib/toolchain.sh
. "$(dirname "${BASH_SOURCE[0]}")/toolchain.sh"
. "$(dirname "${BASH_SOURCE[0]}")/versions.sh"

# conda-forge's compiler cannot use Debian's libraries.
uses_debian_packages() { is_like_debian /etc/os-release && [[ ${CXX:-} != *conda* ]]; }

# install_missing PACKAGE ...: where it cannot install, it goes on if the programs are there, and otherwise lists what is missing.
install_missing() {
  local missing=() unsuitable
  require_toolchain || return
  if uses_debian_packages; then
    mapfile -t missing < <(missing_packages "$@")
    if [ "${#missing[@]}" -gt 0 ] && as_root true 2>/dev/null; then
      alone update_package_lists
      mapfile -t missing < <(suitable_packages "${missing[@]}")
      if lacks_required_version "$@"; then
        say "Nothing was installed, because apt does not offer all the versions that Quadrille needs."
      elif [ "${#missing[@]}" -gt 0 ]; then
        say "Installing ${#missing[@]} packages: ${missing[*]}"
        alone install_quietly "${missing[@]}" || return
        missing=()
      fi
    fi
    unsuitable=$(describe_unsuitable_packages "$@")
    [ -n "$unsuitable${missing[*]}" ] || return 0
    [ -z "$unsuitable" ] || say "$unsuitable"  # a newer copy may be installed elsewhere
  fi
  local programs libraries
  programs=$(missing_programs "$@")
  libraries=$(missing_libraries "$workspace/probe")
  [ -n "$programs$libraries" ] || return 0
  [ -z "$programs" ] || say "Missing programs: ${programs//$'\n'/, }"
  [ -z "$libraries" ] || say "Missing libraries: $libraries"
  [ "${#missing[@]}" -eq 0 ] || say "As root, run: apt-get install ${missing[*]}"
  say "framework/docs/start/installation.md explains how to get them from a distribution or, without root, from conda-forge."
  return 2
}

# configure PRESET
configure() {
  cmake --preset "$1" >"$setup_log" 2>&1 || { tail -n 30 "$setup_log" >&2; say "cmake failed (above)."; return 2; }
}

# drop_stale_precompiled_headers BUILD HEADERS: the headers of an upgraded package keep their old modification times, so
# Ninja does not notice them, and Clang then refuses its precompiled header.
drop_stale_precompiled_headers() {
  local file
  find "$1" -name '*.pch' | while read -r file; do
    [ -z "$(find "$2" -type f -cnewer "$file" -print -quit 2>/dev/null)" ] || rm "$file"
  done
}

# build PRESET [TARGET ...]: shows progress on a terminal and in a log.
build() { alone timed "build of $1" build_now "$@"; }
build_now() {
  local - preset=$1 jobs
  set -o pipefail
  shift
  jobs=$(compiler_jobs)
  say "Building ($preset) with $jobs of $(nproc) cores and $(usable_memory_mib) MiB of memory ..."
  configure "$preset" || return 2
  drop_stale_precompiled_headers "build/$preset" /usr/include
  if [ -t 2 ]; then
    ninja -C "build/$preset" -j "$jobs" "$@" >&2 || return 2
  else
    ninja -C "build/$preset" -j "$jobs" "$@" 2>&1 | tee "$setup_log" | show_progress >&2 || { grep -vE '^\[[0-9]+/[0-9]+\] (Building|Linking)' "$setup_log" | tail -n 60 >&2; say "The build failed (above)."; return 2; }
  fi
}

# Everything temporary is below one folder, so that nothing stays behind even when a program is killed. PostgreSQL may run as
# another user, who has to be able to enter it.
workspace=$(mktemp -d)
chmod 755 "$workspace"
export TMPDIR=$workspace
setup_log=$workspace/setup.log
trap 'let_go; rm -rf "$workspace"' EXIT
