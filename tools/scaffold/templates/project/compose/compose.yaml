# @project@ in containers, on one machine: NATS, PostgreSQL, the tracker, and each participant with a database of its own.
#
#   cp .../build/package/*.deb compose/packages/          # Quadrille's packages, built by its tools/package
#   POSTGRES_PASSWORD=... docker compose -f compose/compose.yaml up --build --wait
#
# Only prepare-servers has the superuser's password. Each service logs in to both servers as itself. The passwords are
# in the volume `settings`, which all services can read. The connections between the containers have no TLS.
#
# The console is at https://127.0.0.1:8080. `docker compose exec tracker cat production/tracker-token` prints its token.
# `quadrille new participant` adds to this file. After a contract change, run `down` before `up`, so that NATS reads its new accounts.
name: @project@

x-environment: &environment
  QUADRILLE_HTTP: 0.0.0.0:8080
  QUADRILLE_LOG_FORMAT: json

x-image: &image
  image: @project@
  pull_policy: never
  volumes: ["settings:/srv/@project@/production:ro"]
  cap_drop: [ALL]

x-service: &service
  <<: *image
  environment: *environment
  restart: unless-stopped
  stop_grace_period: 45s
  depends_on:
    prepare-servers: {condition: service_completed_successfully}
  healthcheck:
    test: ["CMD", "curl", "-fsS", "-o", "/dev/null", "http://127.0.0.1:8080/ready"]
    interval: 5s
    retries: 12

services:
  write-settings:
    <<: *image
    build: {context: .., dockerfile: compose/Dockerfile}
    volumes: ["settings:/srv/@project@/production"]
    command:
      - sh
      - -ec
      - |
        quadrille export --project . --format settings --nats-url nats://nats:4222 --database-url postgresql://postgres:5432
        test -e production/tracker.pem || openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 3650 \
          -subj /CN=tracker -addext subjectAltName=IP:127.0.0.1 -keyout production/tracker.key -out production/tracker.pem
  prepare-servers:
    <<: *image
    environment: {PGPASSWORD: "${POSTGRES_PASSWORD:?a password of your choice}"}
    command: ["sh", "-ec", "quadrille migrate --project . --database-url user=postgres; quadrille deploy --project ."]
    depends_on:
      nats: {condition: service_healthy}
      postgres: {condition: service_healthy}
  tracker:
    <<: *service
    command: ["quadrille-tracker", "--config", "production/tracker.conf",
              "--http-certificate", "production/tracker.pem", "--http-key", "production/tracker.key"]
    ports: ["127.0.0.1:8080:8080"]
    healthcheck:
      test: ["CMD", "curl", "-fsS", "-o", "/dev/null", "--cacert", "production/tracker.pem", "https://127.0.0.1:8080/ready"]
      interval: 5s
      retries: 12
  nats:
    image: nats:2.10.27-alpine
    command: ["-c", "/settings/nats-accounts.conf", "-js", "-sd", "/data", "-m", "8222"]
    volumes: ["nats:/data", "settings:/settings:ro"]
    depends_on:
      write-settings: {condition: service_completed_successfully}
    restart: unless-stopped
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:8222/healthz"]
      interval: 5s
      retries: 12
  postgres:
    image: postgres:15-bookworm
    environment: {POSTGRES_PASSWORD: "${POSTGRES_PASSWORD:?a password of your choice}"}
    volumes: ["postgres:/var/lib/postgresql/data"]
    restart: unless-stopped
    healthcheck:
      test: ["CMD", "pg_isready", "-q", "-h", "127.0.0.1", "-U", "postgres"]
      interval: 5s
      retries: 12

volumes: {nats: {}, postgres: {}, settings: {}}
