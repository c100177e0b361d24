# shellcheck shell=bash
# Provides build/conda, with the readers of Kubernetes manifests, Compose files and GitHub workflows. Source setup.sh first.

# create_conda_prefix FOLDER ARGUMENT...
create_conda_prefix() {
  micromamba create -q -y -p "$PWD/$1" --override-channels -c conda-forge "${@:2}" >"${setup_log:?}" 2>&1 ||
    { tail -n 15 "$setup_log" >&2; say "micromamba failed (above)."; return 2; }
}

provide_conda_environment() {
  local validators=(actionlint docker-compose etcd kubernetes-client kubernetes-server) wanted
  if ! command -v micromamba >/dev/null; then
    say "micromamba is not on the PATH, so the tests of the manifests and the workflow are skipped."
    return 0
  fi
  wanted="${validators[*]} $(date +%Y-%m)" # renews the environment every month
  [ "$(cat build/conda/content 2>/dev/null)" != "$wanted" ] || return 0
  say "Installing the validators from conda-forge ..."
  rm -rf build/conda
  create_conda_prefix build/conda "${validators[@]}" || return
  echo "$wanted" >build/conda/content
}
