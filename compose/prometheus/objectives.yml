# Derived from the contracts by `quadrille export --format alert-rules`; do not edit.
groups:
  - name: quadrille-steps
    rules:
      - alert: StepOverItsObjective
        expr: "histogram_quantile(0.99, sum by (le) (rate(step_latency_seconds_bucket{participant='shipping', step='Book'}[5m]))) > 5"
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "shipping.Book takes longer than the 5 s its contract promises, from trigger to outcome, at the 99th percentile"
  - name: quadrille-sagas
    rules:
      - alert: SagaPastItsDeadline
        expr: "saga_oldest_running_age_seconds{saga='checkout'} > 86400"
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "a saga checkout has been running for longer than its deadline of 24 h"
