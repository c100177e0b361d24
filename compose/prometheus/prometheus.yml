global:
  scrape_interval: 5s
  evaluation_interval: 15s

rule_files:
  - alerts.yml
  - objectives.yml

scrape_configs:
  - job_name: quadrille
    static_configs:
      - targets: ["order:8080", "payment:8080", "shipping:8080"]
  - job_name: tracker
    scheme: https
    tls_config: {ca_file: /run/secrets/tracker-certificate}
    authorization: {credentials_file: /run/secrets/tracker-read-token}
    static_configs:
      - targets: ["tracker:8080"]
