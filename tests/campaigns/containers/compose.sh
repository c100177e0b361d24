# shellcheck shell=bash
# Runs the services of a Compose file with buildah, each with its user, mounts and health check, on one private network.
# The caller is in namespaces of its own. Its current folder has compose.json, and $image names the image that was built.

declare -A containers=() processes=()

# field SERVICE JQ_FILTER: prints the values, each followed by a NUL.
field() { jq -j --arg name "$1" ". as \$file | .services[\$name] | $2 | values | tostring | gsub(\"[$][$]\"; \"$\") + \"\\u0000\"" compose.json; }
lines() { field "$@" | tr '\0' '\n'; }

create_network() {
  local name number=1
  mount -t tmpfs tmpfs /run
  ip link add services up type bridge
  echo '127.0.0.1 localhost' >hosts
  for name in $(jq -r '.services | keys[]' compose.json); do
    ip netns add "$name"
    ip -n "$name" link set lo up
    [ -z "$(lines "$name" .network_mode)" ] || continue
    number=$((number + 1))
    ip link add "port$number" master services up type veth peer name eth0 netns "$name"
    ip -n "$name" address add "192.0.2.$number/24" dev eth0
    ip -n "$name" link set eth0 up
    echo "192.0.2.$number $name $(lines "$name" '.networks[].aliases[]?' | xargs)" >>hosts
  done
}

# inside SERVICE COMMAND...
inside() {
  local options network
  # shellcheck disable=SC2016 # jq's variables
  mapfile -d '' options < <(field "$1" '
    (.environment // {} | to_entries[] | "--env=\(.key)=\(.value)"), (.user | values | "--user=\(.)"),
    (.working_dir | values | "--workingdir=\(.)"), (.cap_drop[]? | "--cap-drop=\(.)"),
    (.volumes[]? | "-v=\(if .type == "volume" then $ENV.PWD + "/volumes/" else "" end)\(.source):\(.target):\(if .read_only then "ro" else "rw" end)"),
    (.secrets[]? | "-v=\($file.secrets[.source].file):/run/secrets/\(.target // .source | ltrimstr("/run/secrets/")):ro")')
  network=$(lines "$1" .network_mode | sed -n 's/^service://p')
  nsenter "--net=/run/netns/${network:-$1}" buildah run --no-hosts -v "$PWD/hosts:/etc/hosts:ro" "${options[@]}" "${containers[$1]}" -- "${@:2}" </dev/null
}

# As in Docker, a new volume takes the owner and mode of its mount point in the image.
create_volumes() {
  local root source target
  root=$(buildah mount "${containers[$1]}")
  while read -r source target; do
    [ ! -e "volumes/$source" ] || continue
    mkdir -p "volumes/$source"
    [ ! -d "$root$target" ] || cp -aT "$root$target" "volumes/$source"
  done < <(lines "$1" '.volumes[]? | select(.type == "volume") | "\(.source) \(.target)"')
}

is_healthy() {
  local check
  kill -0 "${processes[$1]}" || { echo "$1 has ended" >&2; exit 1; }
  mapfile -d '' check < <(field "$1" '.healthcheck.test[1:][]')
  inside "$1" "${check[@]}" >"$1.health.log" 2>&1
}

# up SERVICE: starts it after its dependencies.
up() {
  [ -z "${containers[$1]:-}" ] || return 0
  local other from=${image:?} entrypoint command
  for other in $(lines "$1" '.depends_on // {} | keys[]'); do up "$other"; done
  for other in $(lines "$1" '.depends_on // {} | keys[]'); do
    case $(lines "$1" ".depends_on[\"$other\"].condition") in
      service_healthy) retry is_healthy "$other" ;;
      service_completed_successfully) wait "${processes[$other]}" ;;
    esac
  done
  entrypoint=$(buildah inspect --type image "$from" | jq -c '.OCIv1.config.Entrypoint // []')
  if [[ $(lines "$1" .image) =~ (nats|postgres|prometheus): ]]; then from=servers entrypoint="[\"${BASH_REMATCH[1]}\"]"; fi
  containers[$1]=$(buildah from --pull-never --ulimit nofile=4096:4096 --ulimit nproc=4096:4096 "$from")
  create_volumes "$1"
  mapfile -d '' command < <(field "$1" "((.entrypoint // $entrypoint) + .command)[]")
  echo "Starting $1 ..."
  inside "$1" "${command[@]}" >"$1.log" 2>&1 &
  processes[$1]=$!
}
