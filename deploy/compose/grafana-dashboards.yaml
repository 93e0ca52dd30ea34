apiVersion: 1
providers:
  - { name: Throttle, type: file, options: { path: /etc/grafana/dashboards } }
