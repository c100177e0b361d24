# Stands in for the official images of NATS, PostgreSQL and Prometheus.
FROM debian:13-slim
RUN apt-get update -q && apt-get install -q -y --no-install-recommends nats-server postgresql prometheus wget \
 && ln -s /usr/sbin/nats-server /usr/local/bin/nats
ENV PG_MAJOR=17 PGDATA=/var/lib/postgresql/17/docker
COPY postgres /usr/local/bin/docker-entrypoint.sh
