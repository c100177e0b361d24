# shellcheck shell=bash
# Provides the nats-server for tests that kill members of a cluster. The versions in Debian 12 and 13 can lose a replica's
# messages after a crash, so those tests would fail by chance. Source setup.sh first.

is_production_nats() { [[ $("$1" --version 2>/dev/null) =~ v(2\.(1[1-9]|[2-9][0-9])|[3-9])\. ]]; }

# unpack_unstable_nats FOLDER: apt keeps its state in FOLDER and verifies Debian's signature. The system does not change.
unpack_unstable_nats() (
  mkdir -p "$1/lists/partial" "$1/none" && cd "$1" || exit
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${QUADRILLE_DEBIAN_MIRROR:-http://deb.debian.org/debian} sid main" >sources.list
  options=(-q -o "Dir::Etc::SourceList=$1/sources.list" -o "Dir::Etc::SourceParts=$1/none" -o "Dir::State::Lists=$1/lists"
    -o "Dir::Cache=$1" -o Dir::State::Status=/dev/null -o Acquire::Languages=none)
  apt-get "${options[@]}" update && apt-get "${options[@]}" download nats-server && dpkg -x nats-server_*.deb .
)

# Puts the program into build/cluster, where tests/support/cluster_faults.cpp looks for it.
provide_cluster_nats() {
  local server
  ! is_production_nats build/cluster/nats-server || return 0
  server=$(PATH=$PATH:/usr/sbin command -v nats-server)
  if ! is_production_nats "$server"; then
    say "Downloading nats-server from Debian unstable for the cluster tests ..."
    unpack_unstable_nats "$TMPDIR/nats" >"${setup_log:?}" 2>&1 || tail -n 15 "$setup_log" >&2
    server=$TMPDIR/nats/usr/sbin/nats-server
  fi
  is_production_nats "$server" || { say "The cluster tests need nats-server 2.11 or later. Copy one to build/cluster/nats-server."; return 2; }
  install -D "$server" build/cluster/nats-server
}
