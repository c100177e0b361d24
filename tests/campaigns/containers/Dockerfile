# Stands in for the official images of NATS, PostgreSQL and Prometheus.
FROM debian:13-slim
RUN apt-get update -q && apt-get install -q -y --no-install-recommends nats-server postgresql prometheus wget \
 && install -d -o postgres -m 700 /var/lib/postgresql/data \
 && ln -s /usr/sbin/nats-server /usr/local/bin/nats
COPY postgres /usr/local/bin/
