# The Prometheus configuration for docker-compose.yml. The alerts require the job name "assent" for the coordinators.
global:
  scrape_interval: 5s
  evaluation_interval: 5s
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: assent
    metrics_path: /actuator/prometheus
    authorization: {credentials_file: /prometheus/secret}
    static_configs:
      - targets: ["coordinator-1:8080", "coordinator-2:8080", "coordinator-3:8080"]
  - job_name: banks
    metrics_path: /actuator/prometheus
    static_configs:
      - targets: ["bank-a:8080", "bank-b:8080"]
