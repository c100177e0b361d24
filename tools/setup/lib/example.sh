# shellcheck shell=bash
# Runs the three-step example on local servers. Needs `quadrille` on the PATH.

# retry COMMAND...: repeats the command until it succeeds, for up to five minutes.
retry() {
  local deadline=$((SECONDS + 300))
  until "$@"; do
    [ "$SECONDS" -lt "$deadline" ] || { echo "Timed out waiting for: $*" >&2; return 1; }
    sleep 0.2
  done
}

dev_pid=
dev_ready_or_ended() { grep -q 'Ctrl-C stops' "$1" || ! kill -0 "$dev_pid" 2>/dev/null; }

# start_dev LOG COMMAND...: starts a `quadrille dev` command and waits until it is ready. Call stop_dev on exit.
start_dev() {
  local log=$1
  shift
  install -m 600 /dev/null "$log" # it will contain passwords
  setpriv --pdeathsig TERM "$@" >>"$log" 2>&1 &
  dev_pid=$!
  retry dev_ready_or_ended "$log" && grep -q 'Ctrl-C stops' "$log" && return
  cat "$log" >&2
  return 2
}

stop_dev() {
  local pid=$dev_pid
  dev_pid=
  [ -n "$pid" ] || return 0
  kill "$pid" 2>/dev/null || true
  wait "$pid"
}

# start_example FOLDER PROGRAM [OPTION...]: starts the three services and exports their addresses. {} in PROGRAM stands
# for the participant's name.
start_example() {
  start_dev "$1/dev.log" quadrille dev run --folder "$1" --migrations "$example/migrations" "${@:3}" \
    --service "order=${2/\{\}/order}" --service "payment=${2/\{\}/payment}" --service "shipping=${2/\{\}/shipping}" || return
  # shellcheck source=/dev/null
  . "$1/env"
}
example=$(realpath -m "$(dirname "${BASH_SOURCE[0]}")/../../scaffold/example") # the long form, and the migrations
# shellcheck disable=SC2034
short_example=$(realpath -m "$example/../../../contracts/purchase")

# place_order ID ACCOUNT ITEM CENTS: prints the saga id.
place_order() {
  curl -fsS --noproxy 127.0.0.1 --retry 5 "$ORDER_URL/orders" -H "Idempotency-Key: $1" \
    -d "{\"order_id\": \"$1\", \"account\": \"$2\", \"item\": \"$3\", \"cents\": $4}" | json_field saga_id
}

json_field() { grep -oP "\"$1\": ?\"\\K[^\"]*"; }

# order_statuses ID: one line per order. ID can be a range such as [1-10].
order_statuses() { curl -fsS --noproxy 127.0.0.1 "$ORDER_URL/orders/$1" | json_field status; }

orders_ended() {
  local statuses
  statuses=$(order_statuses "$1") && [[ $statuses != *placed* ]]
}
