# Scrapes `columba-cluster up 3 --gateway`. For a real cluster, list each node's http_listen and
# each gateway's --listen. Without gateways, remove their job.
rule_files: [alerts.yml]
scrape_configs:
  - job_name: columba
    scrape_interval: 5s
    static_configs:
      - targets: ["127.0.0.1:7410", "127.0.0.2:7410", "127.0.0.3:7410"]
  - job_name: columba-gateway
    scrape_interval: 5s
    static_configs:
      - targets: ["127.0.0.1:7480"]
