# Scrapes the nodes of `columba-cluster up 3`. For a real cluster, list each node's http_listen.
rule_files: [alerts.yml]
scrape_configs:
  - job_name: columba
    scrape_interval: 5s
    static_configs:
      - targets: ["127.0.0.1:7410", "127.0.0.2:7410", "127.0.0.3:7410"]
