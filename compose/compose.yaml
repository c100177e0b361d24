# The card example with its monitoring. See compose/README.md for setup and test coverage.
name: quadrille-card

x-program: &program
  image: quadrille:0.9.0
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  networks: [inside]

x-service: &service
  <<: *program
  depends_on:
    prepare: {condition: service_completed_successfully}
  # The stop timeout of 20 s applies first to the steps and then to the outbox.
  stop_grace_period: 45s
  healthcheck: &ready
    test: ["CMD", "curl", "-fsS", "-o", "/dev/null", "http://127.0.0.1:8080/ready"]
    interval: 5s
    timeout: 3s
    retries: 3
    start_period: 60s

x-service-environment: &service-environment
  QUADRILLE_HTTP: 0.0.0.0:8080
  QUADRILLE_HTTP_CALLER: X-User  # no proxy sets it, so the ports are published only on loopback
  QUADRILLE_REPLICAS: "3"
  QUADRILLE_LOG_FORMAT: json

x-nats: &nats
  image: nats:2.15.4-alpine
  entrypoint: ["/usr/lib/quadrille/entrypoint"]
  command: ["nats-server", "-c", "/etc/nats/nats.conf"]
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  networks: [inside]
  depends_on:
    permissions: {condition: service_completed_successfully}
  secrets: [{source: nats-environment, target: environment}]
  healthcheck:
    test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:8222/healthz"]
    interval: 5s
    timeout: 3s
    retries: 12

x-nats-environment: &nats-environment
  NATS_LISTEN: 0.0.0.0:4222
  NATS_CLUSTER_LISTEN: 0.0.0.0:6222
  NATS_HTTP: 127.0.0.1:8222
  NATS_STORE: /data

services:
  # Derives the NATS accounts from the contracts in the image, and exits.
  permissions:
    <<: *program
    build: {context: .., dockerfile: compose/Dockerfile}
    entrypoint: []
    command: ["quadrille", "export", "/srv/cardshop/contracts", "--format", "nats-permissions",
              "-o", "/etc/nats-permissions/permissions.conf"]
    restart: "no"
    volumes: ["permissions:/etc/nats-permissions"]

  nats-1:
    <<: *nats
    environment: {<<: *nats-environment, NATS_NAME: nats-1}
    volumes: ["./nats:/etc/nats:ro", "permissions:/etc/nats-permissions:ro", "./entrypoint:/usr/lib/quadrille/entrypoint:ro", "nats-1:/data"]
  nats-2:
    <<: *nats
    environment: {<<: *nats-environment, NATS_NAME: nats-2}
    volumes: ["./nats:/etc/nats:ro", "permissions:/etc/nats-permissions:ro", "./entrypoint:/usr/lib/quadrille/entrypoint:ro", "nats-2:/data"]
  nats-3:
    <<: *nats
    environment: {<<: *nats-environment, NATS_NAME: nats-3}
    volumes: ["./nats:/etc/nats:ro", "permissions:/etc/nats-permissions:ro", "./entrypoint:/usr/lib/quadrille/entrypoint:ro", "nats-3:/data"]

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
    command: ["-c", "config_file=/etc/postgresql/postgresql.conf", "-c", "hba_file=/etc/postgresql/pg_hba.conf"]
    environment: {POSTGRES_PASSWORD_FILE: /run/secrets/postgres-password}
    secrets: [postgres-password]
    security_opt: ["no-new-privileges:true"]
    restart: unless-stopped
    stop_signal: SIGINT
    stop_grace_period: 60s
    networks: [inside]
    volumes:
      - ./postgres/postgresql.conf:/etc/postgresql/postgresql.conf:ro
      - ./postgres/pg_hba.conf:/etc/postgresql/pg_hba.conf:ro
      - ./postgres/databases.sql:/docker-entrypoint-initdb.d/databases.sql:ro
      - postgres:/var/lib/postgresql
    healthcheck:
      test: ["CMD", "pg_isready", "-q", "-h", "127.0.0.1", "-U", "postgres"]
      interval: 5s
      timeout: 3s
      retries: 12

  # Schemas, roles, stream and consumers; ends, and has to end well before a service starts.
  prepare:
    <<: *program
    command: ["/usr/lib/quadrille/prepare"]
    restart: "no"
    environment:
      POSTGRES_HOST: postgres:5432
      QUADRILLE_REPLICAS: "3"
      CONTRACTS: /srv/cardshop/contracts
      QUADRILLE_MIGRATIONS: /srv/cardshop/migrations
      SECRETS: /run/secrets
    secrets:
      - {source: prepare-environment, target: environment}
      - order-database-password
      - payment-database-password
      - shipping-database-password
      - tracker-database-password
    depends_on:
      nats-1: {condition: service_healthy}
      nats-2: {condition: service_healthy}
      nats-3: {condition: service_healthy}
      postgres: {condition: service_healthy}

  order:
    <<: *service
    command: ["cardshop", "--participant", "order"]
    environment: {<<: *service-environment, QUADRILLE_INSTANCE: order-1}
    secrets: [{source: order-environment, target: environment}]
    networks: [inside, edge]
    ports: ["127.0.0.1:8081:8080"]
  payment:
    <<: *service
    command: ["cardshop", "--participant", "payment"]
    environment: {<<: *service-environment, QUADRILLE_INSTANCE: payment-1, QUADRILLE_BANK_URL: "http://127.0.0.1:9000"}
    secrets: [{source: payment-environment, target: environment}]
    networks: []
    network_mode: service:bank
  # The local provider listens on loopback only, so payment shares its network.
  bank:
    <<: *program
    entrypoint: []
    command: ["local-bank"]
    environment: {PORT: "9000"}
    working_dir: /var/tmp
    volumes: ["bank:/var/tmp"]
    init: true
    networks: {inside: {aliases: [payment]}}
    healthcheck:
      <<: *ready
      test: ["CMD", "curl", "-fsS", "-o", "/dev/null", "http://127.0.0.1:9000/ledger"]
  shipping:
    <<: *service
    command: ["cardshop", "--participant", "shipping"]
    environment: {<<: *service-environment, QUADRILLE_INSTANCE: shipping-1}
    secrets: [{source: shipping-environment, target: environment}]

  tracker:
    <<: *service
    command: ["quadrille-tracker"]
    environment:
      QUADRILLE_HTTP: 0.0.0.0:8080
      QUADRILLE_HTTP_CERTIFICATE: /run/secrets/tracker-certificate
      QUADRILLE_HTTP_KEY: /run/secrets/tracker-key
      QUADRILLE_TOKEN_FILE: /run/secrets/tracker-token
      QUADRILLE_READ_TOKEN_FILE: /run/secrets/tracker-read-token
      QUADRILLE_LOG_FORMAT: json
    secrets:
      - {source: tracker-environment, target: environment}
      - tracker-certificate
      - tracker-key
      - tracker-token
      - tracker-read-token
    healthcheck:
      <<: *ready
      test: ["CMD", "curl", "-fsS", "-o", "/dev/null", "--cacert", "/run/secrets/tracker-certificate", "https://localhost:8080/ready"]
    networks: [inside, edge]
    ports: ["127.0.0.1:8080:8080"]

  prometheus:
    image: prom/prometheus:v3.17.0
    command: ["--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus", "--storage.tsdb.retention.time=15d"]
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    restart: unless-stopped
    networks: [inside, edge]
    secrets: [tracker-certificate, tracker-read-token]
    volumes:
      - ./prometheus/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./prometheus/alerts.yml:/etc/prometheus/alerts.yml:ro
      - ./prometheus/objectives.yml:/etc/prometheus/objectives.yml:ro
      - prometheus:/prometheus
    ports: ["127.0.0.1:9090:9090"]
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:9090/-/ready"]
      interval: 5s
      timeout: 3s
      retries: 12

  grafana:
    image: grafana/grafana:11.6.0
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /run/secrets/grafana-password
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_USERS_ALLOW_SIGN_UP: "false"
    secrets: [grafana-password]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    restart: unless-stopped
    networks: [inside, edge]
    depends_on:
      prometheus: {condition: service_healthy}
    volumes:
      - ./grafana/provisioning:/etc/grafana/provisioning:ro
      - ./grafana/dashboards:/var/lib/grafana/dashboards:ro
      - grafana:/var/lib/grafana
    ports: ["127.0.0.1:3000:3000"]
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:3000/api/health"]
      interval: 5s
      timeout: 3s
      retries: 12

networks:
  inside: {internal: true}  # servers are reached by the programs only, and reach nobody
  edge: {}                  # what has a published port; compose publishes none on an internal network

volumes:
  bank: {}
  permissions: {}
  nats-1: {}
  nats-2: {}
  nats-3: {}
  postgres: {}
  prometheus: {}
  grafana: {}

# Made by secrets/make.
secrets:
  nats-environment: {file: secrets/made/nats.environment}
  postgres-password: {file: secrets/made/postgres-password}
  grafana-password: {file: secrets/made/grafana-password}
  prepare-environment: {file: secrets/made/prepare.environment}
  order-environment: {file: secrets/made/order.environment}
  payment-environment: {file: secrets/made/payment.environment}
  shipping-environment: {file: secrets/made/shipping.environment}
  tracker-environment: {file: secrets/made/tracker.environment}
  tracker-certificate: {file: secrets/made/tracker-certificate}
  tracker-key: {file: secrets/made/tracker-key}
  tracker-token: {file: secrets/made/tracker-token}
  tracker-read-token: {file: secrets/made/tracker-read-token}
  order-database-password: {file: secrets/made/order-database-password}
  payment-database-password: {file: secrets/made/payment-database-password}
  shipping-database-password: {file: secrets/made/shipping-database-password}
  tracker-database-password: {file: secrets/made/tracker-database-password}
