# @project@ in containers, on one machine: NATS, PostgreSQL, each participant with a database of its own.
#
#   cp .../build/package/*.deb compose/packages/          # Quadrille's packages, built by its tools/package
#   POSTGRES_PASSWORD=... docker compose -f compose/compose.yaml up --build --wait
#
# Every service is a PostgreSQL superuser here, and NATS has no authentication. For production, see compose/ of
# Quadrille, which has a cluster, permissions and secrets. `quadrille new participant` adds to this file.
name: @project@

x-environment: &environment
  PGHOST: postgres
  PGUSER: postgres
  PGPASSWORD: ${POSTGRES_PASSWORD:?a password of your choice}
  QUADRILLE_NATS_URL: nats://nats:4222
  QUADRILLE_HTTP: 0.0.0.0:8080
  QUADRILLE_LOG_FORMAT: json

x-program: &program
  image: @project@
  build: {context: .., dockerfile: compose/Dockerfile}
  restart: unless-stopped
  stop_grace_period: 30s
  healthcheck:
    test: ["CMD", "curl", "-fsS", "-o", "/dev/null", "http://127.0.0.1:8080/ready"]
    interval: 5s
    retries: 12

# Creates and migrates a participant's database; exits before the participant starts.
x-database: &database
  image: @project@
  depends_on:
    nats: {condition: service_healthy}
    postgres: {condition: service_healthy}

services:
  nats:
    image: nats:2.10.27-alpine
    command: ["-js", "-sd", "/data", "-m", "8222"]
    volumes: ["nats:/data"]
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

volumes: {nats: {}, postgres: {}}
