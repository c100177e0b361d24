# Derived from the contracts by `quadrille export --format alert-rules`; do not edit.
groups:
  - name: quadrille-sagas
    rules:
      - alert: SagaPastItsDeadline
        expr: "saga_oldest_running_age_seconds{saga='purchase'} > 86400"
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "a saga purchase has been running for longer than its deadline of 24 h"
