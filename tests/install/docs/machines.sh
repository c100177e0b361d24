# shellcheck shell=bash
# Stand-ins for the machines of the deployment page. Their files are below $WORK/root, and their programs end with this shell.
# $PORTS has free ports. The first four replace the ports 8080 to 8083.
# shellcheck source=tools/setup/lib/example.sh
. "$SOURCE/tools/setup/lib/example.sh"
read -ra ports <<<"${PORTS:?}"
declare -A started=()
PATH=$PATH:/usr/sbin
mkdir -p "$WORK/root/etc"

finish() {
  [ "$1" -eq 0 ] || tail -n 20 "$WORK"/*.log || true
  [ "${#started[@]}" -eq 0 ] || kill -KILL "${started[@]}" || true
  wait 2>/dev/null
}
trap 'finish $?' EXIT
trap 'echo "failed: $BASH_COMMAND"' ERR

# launch NAME COMMAND...: runs a server or service, which does not get the administrator's password.
launch() {
  rm -f "$WORK/$1.log"
  setpriv --pdeathsig KILL env -u PGPASSWORD -u QUADRILLE_NATS_URL "${@:2}" >"$WORK/$1.log" 2>&1 &
  started[$1]=$!
}

# start NAME COMMAND...: also waits until it is ready.
start() {
  launch "$@"
  until grep -qsE '(Server|shipping) is ready|ready, http' "$WORK/$1.log"; do
    kill -0 $!
    sleep 0.1
  done
}

# stop NAME [SIGNAL]
stop() {
  kill "-${2:-TERM}" "${started[$1]}"
  wait "${started[$1]}" || true
  unset "started[$1]"
}

port_in() { echo "${ports[$(grep -oP '^http = "127.0.0.1:808\K.' "$1" || echo 3)]}"; }

# start_service NAME SETTINGS_FILE COMMAND...
start_service() { start "$1" "QUADRILLE_HTTP=127.0.0.1:$(port_in "$2")" "${@:3}"; }

curl() { command curl -sS --noproxy '*' --connect-to ":8080::${ports[0]}" --connect-to ":8081::${ports[1]}" "$@"; }

sudo() { DESTDIR=$WORK/root "$@"; }

# The set-up of the tests has installed the example's packages.
npm() { ln -s "$SOURCE/build/node/services/javascript/node_modules" "$3"; }

ssh() {
  local remote=${*:2}
  remote=${remote/-o nats/}
  eval "${remote//\/etc\//$WORK/root/etc/}"
}

# Runs the unit's last ExecStart with the files of its LoadCredential lines.
start_unit() {
  local units=$WORK/root/etc/systemd/system CREDENTIALS_DIRECTORY=$WORK/credentials/$1 unit name file
  unit=$(shopt -s nullglob; sed -E "s/%i/${1#*@}/g; s#([=: ])/(etc|opt)/#\1$WORK/root/\2/#" "$units/${1%@*}@.service" "$units/$1.service.d"/*.conf)
  mkdir -p "$CREDENTIALS_DIRECTORY"
  while IFS=: read -r name file; do cp "$file" "$CREDENTIALS_DIRECTORY/$name"; done < <(sed -n 's/^LoadCredential=//p' <<<"$unit")
  eval "start_service $1 $CREDENTIALS_DIRECTORY/settings env -C / $(sed -n 's/^ExecStart=//p' <<<"$unit" | tail -n 1)"
}

systemctl() {
  case $* in
    'restart nats-server') start nats nats-server -c "$WORK/root/etc/nats-server.conf" ;;
    'enable --now '*) for instance in "${@:3}"; do start_unit "$instance"; done ;;
    *) return 1 ;;
  esac
}

# refuses TEXT COMMAND...: the command must fail and print the text.
refuses() {
  local output
  if output=$("${@:2}" 2>&1) || [[ $output != *"$1"* ]]; then
    echo "expected a failure with '$1', got: $output"
    return 1
  fi
}

database_of() { sed -n 's/{config-folder}/production/; s/^database-url = "\(.*\)"/\1/p' "production/$1.conf"; }

# tracker_shows_the_order ADDRESS [CURL_OPTION...]
tracker_shows_the_order() {
  curl -f "${@:2}" -H "Authorization: Bearer $(<production/tracker-token)" "$1/api/sagas" | grep '"state": *"COMPLETED"'
}
