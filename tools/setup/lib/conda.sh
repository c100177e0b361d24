# shellcheck shell=bash
# Provides build/conda for the tests that need conda-forge. It has the newest compiler and libraries, and the readers of
# Kubernetes manifests, Compose files and GitHub workflows. Source setup.sh first.

conda_test_environment() {
  grep -vE -- '- (ccache|curl|graphviz|lld|postgresql)$' tools/setup/environment.yml
  printf '  - %s\n' actionlint docker-compose etcd kubernetes-client kubernetes-server
  date '+# %Y-%m' # renews the environment every month
}

provide_conda_environment() {
  local wanted=$TMPDIR/environment.yml
  if ! command -v micromamba >/dev/null; then
    say "micromamba is not on the PATH, so the tests of the newest libraries, the manifests and the workflow are skipped."
    return 0
  fi
  conda_test_environment >"$wanted"
  ! cmp -s "$wanted" build/conda/environment.yml || return 0
  say "Installing the newest libraries and the validators from conda-forge ..."
  rm -rf build/conda
  micromamba create -q -y -p "$PWD/build/conda" -f "$wanted" >"${setup_log:?}" 2>&1 ||
    { tail -n 15 "$setup_log" >&2; say "micromamba failed (above)."; return 2; }
  cp "$wanted" build/conda/
}
