# shellcheck shell=bash
# The purchase saga with an external shipping service, on the machines of tests/install/docs/machines.sh.
# shellcheck source=tests/system/interop/every_command.sh
. "$SOURCE/tests/system/interop/every_command.sh"
set -E
export SSL_CERT_FILE=$PWD/ca.pem # each connection would otherwise load all of the system's authorities
client=$SOURCE/build/node/tests/system/interop/client.mjs
export ORDER_URL=http://127.0.0.1:8081 QUADRILLE_TRACKER=http://127.0.0.1:${ports[0]:?}

# request USER SUBJECT BODY [HEADER=VALUE...]
request() { node "$client" "production/$1.conf" "${@:2}"; }
# sql PARTICIPANT STATEMENT
sql() { psql -XAt "$SUPERUSER dbname=webshop_$1" -c "$2"; }
selects() { [ "$(sql "$1" "$2")" = "$3" ]; }
spent() { sql payment 'SELECT 10000000000 - sum(total) FROM quadrille.quantities'; }
# prints PATTERN COMMAND...: the command must succeed and print the pattern.
prints() { "${@:2}" >"$WORK/last.log" 2>&1 && grep -qE -- "$1" "$WORK/last.log"; }
act() { quadrille "$@" --why testing --token-file production/tracker-token; }
api() { curl -f -H "Authorization: Bearer $(<production/tracker-token)" "$QUADRILLE_TRACKER/$1"; }
await_state() { retry prints "\"state\": *\"$2\"" api "api/sagas?key=$1"; }

copy_javascript() { cp -r "$SOURCE/services/javascript" shipping; }

copy_json_service() {
  (cd contracts && "$SOURCE/tests/install/docs/apply_diff" <"$SOURCE/tests/system/interop/json_subjects.diff")
  cp "$(command -v purchase-json)" build/bin/webshop
  rm -r migrations/shipping
  mkdir systemd/webshop@shipping.service.d
  echo "ExecStart=node \$client \$CREDENTIALS_DIRECTORY/settings" >systemd/webshop@shipping.service.d/node.conf
}

create_json_stream() {
  request deployer "\$JS.API.STREAM.CREATE.SHIPPING" '{"name": "SHIPPING", "subjects": ["shipping.>"], "duplicate_window": 3600000000000}'
  request deployer "\$JS.API.CONSUMER.DURABLE.CREATE.SHIPPING.shipping" \
    '{"stream_name": "SHIPPING", "config": {"durable_name": "shipping", "ack_policy": "explicit", "filter_subject": "shipping.requests.>"}}'
}

prepare_project() {
  psql -X "$SUPERUSER" -c "CREATE ROLE admin LOGIN CREATEDB CREATEROLE PASSWORD 'secret'"
  # The program is built already, so only the install rules are needed.
  sed -i '/find_package\|add_subdirectory\|local_providers/d; s/LANGUAGES CXX/LANGUAGES NONE/' CMakeLists.txt
  cmake -B build -G Ninja --log-level=WARNING
}

javascript_has_least_privilege() {
  [ "$(wc -l <shipping/shipping.mjs)" -lt 100 ]
  for subject in evt.0.payment.payment.PaymentCharged "\$JS.API.CONSUMER.INFO.EVT.order-shipping-0" "\$KV.quadrille_contracts.shipping.1"; do
    refuses 'Permissions Violation' request shipping "$subject" ''
  done
  refuses 'permission denied for table' psql -X "$(database_of shipping)" -c 'DELETE FROM inbox'
  refuses 'permission denied for database' psql -X "$(database_of shipping) dbname=webshop_payment" -c ''
}

# kill_at INSERT|DELETE: places 40 orders, and kills shipping while such a statement on its outbox is blocked.
kill_at() {
  sql shipping "UPDATE blocked SET statement = '$1'"
  for order in "$1"{1..30}; do place_order "$order" ada book 100; done >/dev/null
  for order in "$1"{31..40}; do place_order "$order" ada lamp 700; done >/dev/null
  retry selects shipping "SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event = 'PgSleep'" t
  stop webshop@shipping KILL
  sql shipping "SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename = 'webshop_shipping'"
  sql shipping "UPDATE blocked SET statement = ''"
  for order in "$1"{26..32}; do act saga cancel "$order" || true; done # these timeouts race their payments
  start_unit webshop@shipping
}

javascript_survives_kills() {
  sql shipping "CREATE TABLE blocked AS SELECT '' AS statement;
    CREATE FUNCTION block() RETURNS trigger SECURITY DEFINER LANGUAGE plpgsql
      AS 'BEGIN PERFORM pg_sleep(900) FROM blocked WHERE statement = TG_OP; RETURN NULL; END';
    CREATE TRIGGER block BEFORE INSERT OR DELETE ON outbox EXECUTE FUNCTION block()"
  curl -f "$ORDER_URL/orders" -H 'Idempotency-Key: 2' -d '{"order_id": "Zoë 100%", "account": "ada", "item": "book", "cents": 100}'
  retry prints shipped order_statuses Zo%C3%AB%20100%25
  kill_at INSERT # before the commit
  kill_at DELETE # after the publication
  retry orders_ended '{INSERT,DELETE}[1-40]'
  local books
  books=$(order_statuses '{INSERT,DELETE}[1-40]' | grep -cx shipped)
  [ "$books" -ge 50 ]
  retry selects shipping 'SELECT count(*) FROM outbox' 0
  [ "$(spent)" = $((1300 + 100 * books)) ]
  selects shipping "SELECT 1000000 - count FROM stock WHERE item = 'book'" $((2 + books))
  retry prints "\"count\": *$((2 + books))\b" api 'api/count?state=COMPLETED'
  retry prints "\"count\": *$((80 - books))\b" api 'api/count?state=CANCELLED'
  retry quadrille status --project .

  request deployer evt.0.payment.payment.PaymentCharged 'not Protobuf' ce-type=purchase.PaymentCharged ce-id=1 ce-subject=odd
  retry selects shipping 'SELECT count(*) FROM parked' 1
}

# `saga cancel` runs the timeout, here before the charge, before a declined charge, and beside a charge that fails.
timeouts_end_sagas() {
  place_order lamp ada lamp 700
  await_state lamp CANCELLED
  stop webshop@payment
  place_order late ada book 300
  place_order poor bob book 300
  for order in late poor; do retry act saga cancel "$order"; done
  if [ -d shipping ]; then
    retry selects shipping 'SELECT count(*) FROM decided' 4
  else
    retry prints '"messages": *8' request deployer "\$JS.API.STREAM.INFO.SHIPPING" ''
  fi
  start_unit webshop@payment
  for order in late poor; do await_state "$order" CANCELLED; done

  sql payment 'ALTER TABLE quadrille.quantities ADD CONSTRAINT frozen CHECK (false) NOT VALID'
  place_order failing ada book 300
  retry selects payment "SELECT count(*) FROM quadrille.waiting WHERE reason LIKE '%frozen%'" 1
  retry act saga cancel failing
  await_state failing CANCELLED
  sql payment 'ALTER TABLE quadrille.quantities DROP CONSTRAINT frozen'
  retry selects payment 'SELECT count(*) FROM quadrille.waiting' 0
  [ "$(order_statuses '{late,failing}' | uniq)" = 'cancelled: timed out' ]
  [ "$(spent)" = 1200 ]
}

# reply EVENT ORDER: shipping decides a second time, which it must not do.
reply() {
  if [ ! -d shipping ]; then
    request shipping "shipping.$1" "{\"order_id\": \"$2\"}"
    return
  fi
  local saga cause
  IFS='|' read -r saga cause < <(sql payment "SELECT saga_id, id FROM quadrille.events WHERE key = '$2' AND version = 1")
  request shipping "evt.0.shipping.shipping.$1" "$(printf '\n%b%s' "\\x0${#2}" "$2")" "ce-id=again-$2" "ce-type=purchase.$1" ce-source=shipping \
    "ce-stream=shipping-$2" ce-version=2 "ce-sagaid=$saga" "ce-causationid=$cause" ce-hops=3 "ce-time=$(date -u +%FT%T.%6NZ)"
}
