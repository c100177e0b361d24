# @project@ in containers, on one machine: NATS, PostgreSQL, the tracker, and each participant with a database of its own.
#
#   QUADRILLE_HTTP_CALLER=X-User docker compose -f compose/compose.yaml up --build --wait
#
# That variable names the header in which your proxy identifies the caller. A participant with commands, views or lists
# does not start without it. If the routes have no access rules, the value none opens them to all who can connect.
#
# write-settings generates all passwords. Each service logs in to both servers as itself, and mounts a volume with only
# its own settings. Only prepare-servers logs in as the superuser. The connections between the containers have no TLS.
#
# The console is at https://127.0.0.1:8080.
# `docker compose -f compose/compose.yaml exec tracker cat production/tracker-token` prints its token.
# `quadrille new participant` adds to this file. After a contract change, run `down` before `up`, so that NATS reads its new accounts.
name: @project@

x-environment: &environment
  QUADRILLE_HTTP: 0.0.0.0:8080
  QUADRILLE_HTTP_CALLER: null  # takes the value of your shell's variable
  QUADRILLE_LOG_FORMAT: json

x-image: &image
  image: @dashed_project@
  pull_policy: never
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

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
    command: ["sh", "compose/write-settings.sh", "--nats-url", "nats://nats:4222", "--database-url", "postgresql://postgres:5432"]
    user: "0"  # new volumes belong to root
    network_mode: none
    volumes:
      - settings:/srv/@project@/production
      - nats-settings:/srv/@project@/handover/nats
      - postgres-settings:/srv/@project@/handover/postgres
      - prepare-servers-settings:/srv/@project@/handover/prepare-servers
      - tracker-settings:/srv/@project@/handover/tracker
  prepare-servers:
    <<: *image
    volumes: ["prepare-servers-settings:/srv/@project@/production:ro"]
    command:
      - sh
      - -ec
      - |
        PGPASSWORD=$$(cat production/postgres-password) quadrille migrate --project . --database-url user=postgres
        quadrille deploy --project .
    depends_on:
      nats: {condition: service_healthy}
      postgres: {condition: service_healthy}
  tracker:
    <<: *service
    volumes: ["tracker-settings:/srv/@project@/production:ro"]
    command: ["quadrille-tracker", "--config", "production/tracker.conf",
              "--http-certificate", "production/tracker.pem", "--http-key", "production/tracker.key"]
    ports: ["127.0.0.1:8080:8080"]
    healthcheck:
      test: ["CMD", "curl", "-fsS", "-o", "/dev/null", "--cacert", "production/tracker.pem", "https://127.0.0.1:8080/ready"]
      interval: 5s
      retries: 12
  nats:
    image: nats:2.15.4-alpine
    command: ["-c", "/settings/nats-accounts.conf", "-js", "-sd", "/data", "-m", "8222"]
    volumes: ["nats:/data", "nats-settings:/settings:ro"]
    depends_on:
      write-settings: {condition: service_completed_successfully}
    restart: unless-stopped
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:8222/healthz"]
      interval: 5s
      retries: 12
  postgres:
    image: postgres:18.7-trixie
    # Refuses the files of another major version, instead of creating an empty database beside them.
    entrypoint:
      - sh
      - -ec
      - |
        volume=$${PGDATA%/*/*}
        for file in "$$volume/PG_VERSION" "$$volume"/*/docker/PG_VERSION; do
          [ -e "$$file" ] && [ "$$file" != "$$PGDATA/PG_VERSION" ] || continue
          echo "PostgreSQL $$PG_MAJOR does not start: its volume has the data of PostgreSQL $$(cat "$$file") in $${file%/*}." >&2
          echo "Nothing was changed. Follow 'Move a Compose volume' in Quadrille's framework/docs/operate/upgrading.md." >&2
          exit 1
        done
        exec docker-entrypoint.sh postgres "$$@"
      - check-volume
    environment: {POSTGRES_PASSWORD_FILE: /settings/postgres-password}
    volumes: ["postgres:/var/lib/postgresql", "postgres-settings:/settings:ro"]
    depends_on:
      write-settings: {condition: service_completed_successfully}
    restart: unless-stopped
    healthcheck:
      test: ["CMD", "pg_isready", "-q", "-h", "127.0.0.1", "-U", "postgres"]
      interval: 5s
      retries: 12

volumes: {
  nats-settings: {}, postgres-settings: {}, prepare-servers-settings: {}, tracker-settings: {},
  nats: {}, postgres: {}, settings: {}}
