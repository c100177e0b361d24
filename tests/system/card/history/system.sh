# shellcheck shell=bash
# Runs the participants of aged-card in a temporary folder. Set `bin` to the folder of the programs first.
PATH=${bin:?}:$PATH
here=$(realpath "$(dirname "${BASH_SOURCE[0]}")")
# shellcheck source=tools/setup/lib/example.sh
. "$here/../../../../tools/setup/lib/example.sh"
tree=$here/../../../..
folder=$(mktemp -d)
trap 'stop_dev || true; rm -rf "$folder"' EXIT
trap 'echo "failed in line $LINENO, called from ${BASH_LINENO[*]}: $BASH_COMMAND"; head -n 80 out' ERR
cd "$folder" || exit

cp -r "$tree/migrations/card" migrations
mkdir contracts migrations/ledger
cat "$tree/contracts/card/card.proto" "$here/wallet.proto.in" >contracts/card.proto
echo 'CREATE TABLE entries (key text, note text, us bigint); GRANT ALL ON entries TO quadrille_service;' \
  >migrations/ledger/0001_entries.sql
export LEDGER_FAILS=$folder/ledger-fails LEDGER_CRASHES=$folder/ledger-crashes WALLET_HANGS=$folder/wallet-hangs
dev_options=(--no-tracker)

# start PARTICIPANT...: starts or restarts the system with its data. `program` replaces aged-card.
start() {
  local services=("${@/#/--service=}")
  stop_dev
  start_dev dev.log quadrille dev run --folder data --migrations migrations "${dev_options[@]}" \
    --provider "bank=$bin/local-bank" "${services[@]/%/=${program:-$bin/aged-card}}"
  # shellcheck source=/dev/null
  . data/env
}
as_owner() { echo "$ORDER_DATABASE dbname=$1 user=postgres password=$(<data/postgres/password)"; }
sql() { psql -XAtq "$(as_owner "$1")" -c "$2"; }
selects() { [ "$(sql "$1" "$2")" = "$3" ]; }
http() { curl -sS --noproxy 127.0.0.1 --retry 5 "$@"; }
# place ID CENTS [CURL_OPTION...]: the account is `buyer`, or else ID. The payment of more than 10000 cents is pending.
place() {
  http -f -o out "$ORDER_URL/orders" -H "Idempotency-Key: $1" "${@:3}" \
    -d "{\"order_id\": \"$1\", \"account\": \"${buyer:-$1}\", \"cents\": $2, \"lines\": [{\"item\": \"pen\", \"count\": 1}]}"
}
