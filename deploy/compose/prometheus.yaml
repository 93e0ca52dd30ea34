global:
  scrape_interval: 15s
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: throttle
    authorization: { credentials_file: /run/secrets/admin-token }
    static_configs:
      - targets: ["silo-1:8080", "silo-2:8080", "silo-3:8080"]
