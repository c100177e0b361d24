# shellcheck shell=bash
# Creates a project from the card example in a temporary folder, and enters it. Set `bin`, and source example.sh first.
folder=$(mktemp -d)
trap 'stop_dev || true; rm -rf "$folder"' EXIT
trap 'echo "failed: $BASH_COMMAND"; tail -n 20 dev.log .dev/*.log' ERR
cd "$folder" || exit

quadrille new project --template card
cd cardshop || exit
mkdir -p build/bin
ln -s "${bin:?}/card" build/bin/cardshop
ln -s "$bin/local-bank" build/bin/local-bank

start() {
  start_dev dev.log quadrille dev run --project . "$@"
  # Without `export`, the commands below have to find the servers through the project's folder.
  eval "$(sed 's/^export //' .dev/env)"
}
http() { curl -sS --noproxy 127.0.0.1 "$@"; }
# place ID ACCOUNT CENTS ITEM: orders two books and one ITEM.
place() {
  http -f --retry 5 -o /dev/null "$ORDER_URL/orders" -H "Idempotency-Key: $1" -d "{\"order_id\": \"$1\", \"account\": \"$2\",
    \"cents\": $3, \"lines\": [{\"item\": \"book\", \"count\": 2}, {\"item\": \"$4\", \"count\": 1}]}"
}
listed() { http -f "$ORDER_URL/orders?account=$1" | grep -oP '"(order_id|status|reason)": ?"\K[^"]+' | paste -sd '|'; }
has_ended() { listed "$1" >listed.out && ! grep -q placed listed.out; }
is_in_state() { quadrille saga list --key "$1" --state "$2" >/dev/null 2>&1; }
has_event() { quadrille replay "$1" 2>/dev/null | grep "$2" >/dev/null; }
lists_nothing() { quadrille "$1" list >list.out 2>/dev/null && [ "$(<list.out)" = '[]' ]; }
sql() { psql -XAtq -v ON_ERROR_STOP=1 "$1" -c "$2" | xargs; }
# as_owner STATEMENT [DATABASE]
as_owner() { sql "${2:-$PAYMENT_DATABASE} user=postgres password=$(<.dev/postgres/password)" "$1"; }
# The balance, then the order and whether it is refunded for each charge.
ledger() { http -f "$BANK_URL/ledger" | grep -oP '"(balance|order|refunded)": "?\K\w+' | xargs; }
expect() { [ "$1" = "$2" ] || { printf 'expected: %s\nfound:    %s\n' "$2" "$1"; return 1; }; }
# cancel ID ACCOUNT
cancel() {
  http -o /dev/null -w '%{http_code}' "$ORDER_URL/orders/cancel" -H "X-User: $2" -H "Idempotency-Key: $1" -d "{\"order_id\": \"$1\", \"reason\": \"too slow\"}"
}
