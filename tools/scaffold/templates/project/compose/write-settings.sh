#!/bin/sh
# Writes the missing passwords to production/. Then copies each service's files to handover/SERVICE, which is a volume
# that no other service mounts. The arguments name the servers.
set -eu

quadrille export --project . --format settings "$@"
cd production
test -s postgres-password || openssl rand -hex -out postgres-password 24
test -s tracker.pem || openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 3650 \
  -subj /CN=tracker -addext subjectAltName=IP:127.0.0.1 -keyout tracker.key -out tracker.pem

# The copies are readable by all, because the containers run as different users.
hand_over() { install -m 644 -t "$folder" "$@"; }
for folder in "$OLDPWD"/handover/*; do
  service=${folder##*/}
  case $service in
    nats) hand_over nats-accounts.conf ;;
    postgres) hand_over postgres-password ;;
    prepare-servers) hand_over ./*.conf ca.pem postgres-password ;;
    tracker) hand_over tracker.conf ca.pem tracker-token tracker.key tracker.pem ;;
    *) hand_over "$service.conf" ca.pem || echo "$service has no settings, because no contract declares it" >&2 ;;
  esac
done
