# Three silos on PostgreSQL, with Prometheus and Grafana. Run ./create-secrets once, then: docker compose up
name: throttle

x-silo: &silo
  build: ../..
  command: [serve]
  environment:
    THROTTLE_Rules: /etc/throttle/rules.yaml
    THROTTLE_RulesReadOnly: "true"
    THROTTLE_AdminTokenFile: /run/secrets/admin-token
    THROTTLE_Cluster__PostgresFile: /run/secrets/postgres-connection
    THROTTLE_Cluster__GatewayPort: "0"
  secrets: [admin-token, postgres-connection]
  # The folder, because a mounted file keeps its old content when an editor or Git replaces it.
  volumes: ["./rules:/etc/throttle:ro"]
  networks:
    default:
      aliases: [throttle]
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 1g
  restart: unless-stopped
  stop_grace_period: 3m
  depends_on:
    postgres:
      condition: service_healthy

services:
  silo-1:
    <<: *silo
    ports: ["127.0.0.1:8080:8080", "127.0.0.1:8081:8081", "127.0.0.1:6380:6380"]
  silo-2:
    <<: *silo
    ports: ["127.0.0.1:8090:8080"]
  silo-3:
    <<: *silo
    ports: ["127.0.0.1:8100:8080"]

  postgres:
    image: postgres:17
    environment:
      POSTGRES_USER: throttle
      POSTGRES_PASSWORD_FILE: /run/secrets/postgres-password
    secrets: [postgres-password]
    volumes: ["postgres:/var/lib/postgresql/data"]
    restart: unless-stopped
    healthcheck:
      test: [CMD, pg_isready, --host, 127.0.0.1, --username, throttle]
      interval: 2s
      retries: 30

  prometheus:
    image: prom/prometheus:v3.5.0
    secrets: [admin-token]
    volumes:
      - ./prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ../prometheus/alerts.yaml:/etc/prometheus/alerts.yaml:ro
      - prometheus:/prometheus
    ports: ["127.0.0.1:9090:9090"]
    restart: unless-stopped

  grafana:
    image: grafana/grafana:12.1.0
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /run/secrets/grafana-password
    secrets: [grafana-password]
    volumes:
      - ./grafana-datasource.yaml:/etc/grafana/provisioning/datasources/throttle.yaml:ro
      - ./grafana-dashboards.yaml:/etc/grafana/provisioning/dashboards/throttle.yaml:ro
      - ../grafana:/etc/grafana/dashboards:ro
    ports: ["127.0.0.1:3000:3000"]
    restart: unless-stopped

secrets:
  admin-token: { file: secrets/admin-token }
  grafana-password: { file: secrets/grafana-password }
  postgres-connection: { file: secrets/postgres-connection }
  postgres-password: { file: secrets/postgres-password }

volumes:
  postgres:
  prometheus:
