# promtool test rules alerts_test.yml: each alert is quiet at first, and fires later for the one series that has gone wrong and
# not for the one beside it.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: SagaStuck
    interval: 1m
    input_series:
      - {series: 'saga_stuck{saga="checkout", cause="parked"}', values: 0x10 2x20}
      - {series: 'saga_stuck{saga="refund", cause="parked"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SagaStuck", alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="SagaStuck", alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="SagaStuck", alertstate="firing", severity="critical", saga="checkout", cause="parked"}', value: 1}]
  - name: SagaRunsLong
    interval: 1m
    input_series:
      - {series: 'saga_oldest_running_age_seconds{saga="checkout"}', values: 3000x10 3700x20}
      - {series: 'saga_oldest_running_age_seconds{saga="refund"}', values: 3000x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SagaRunsLong", alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="SagaRunsLong", alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="SagaRunsLong", alertstate="firing", severity="warning", saga="checkout"}', value: 1}]
  - name: HealthCheckFails
    interval: 1m
    input_series:
      - {series: 'health_check_failing{participant="payment", check="outbox"}', values: 0x10 1x20}
      - {series: 'health_check_failing{participant="payment", check="timers"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HealthCheckFails", alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="HealthCheckFails", alertstate="firing"}
        eval_time: 11m
        exp_samples: [{labels: 'ALERTS{alertname="HealthCheckFails", alertstate="firing", severity="critical", participant="payment", check="outbox"}', value: 1}]
  - name: WebhooksAtRisk
    interval: 1m
    input_series:
      - {series: 'webhooks_at_risk{participant="payment"}', values: 0x10 1x20}
      - {series: 'webhooks_at_risk{participant="order"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="WebhooksAtRisk", alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="WebhooksAtRisk", alertstate="firing"}
        eval_time: 15m
        exp_samples: [{labels: 'ALERTS{alertname="WebhooksAtRisk", alertstate="firing", severity="warning", participant="payment"}', value: 1}]
  - name: StepHangs
    interval: 1m
    input_series:
      - {series: 'steps_hanging{participant="payment", step="Authorize"}', values: 0x10 1x20}
      - {series: 'steps_hanging{participant="payment", step="Void"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="StepHangs", alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="StepHangs", alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="StepHangs", alertstate="firing", severity="warning", participant="payment", step="Authorize"}', value: 1}]
  - name: StepStuck
    interval: 1m
    input_series:
      - {series: 'stuck_messages{participant="payment", reason="technical", instance="a"}', values: 0x10 1x20}
      - {series: 'stuck_messages{participant="order", reason="technical", instance="b"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="StepStuck", alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="StepStuck", alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="StepStuck", alertstate="firing", severity="critical", participant="payment", reason="technical"}', value: 1}]
  - name: ParkedGrows
    interval: 1m
    input_series:
      - {series: 'messages_parked_total{participant="payment", reason="contract", instance="a"}', values: 0x10 1+1x20}
      - {series: 'messages_parked_total{participant="order", reason="contract", instance="b"}', values: 3x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ParkedGrows", alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="ParkedGrows", alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="ParkedGrows", alertstate="firing", severity="critical", participant="payment", reason="contract"}', value: 1}]
  - name: HoldsExpired
    interval: 1m
    input_series:
      - {series: 'holds_expired{participant="payment", instance="a"}', values: 0x10 3x30}
      - {series: 'holds_expired{participant="inventory", instance="b"}', values: 0x40}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HoldsExpired", alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="HoldsExpired", alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="HoldsExpired", alertstate="firing", severity="warning", participant="payment"}', value: 1}]
  - name: CallsUnknown
    interval: 1m
    input_series:
      - {series: 'calls_unknown{participant="payment", instance="a"}', values: 0x10 1x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="CallsUnknown", alertstate="firing"}', eval_time: 15m, exp_samples: []}
      - expr: ALERTS{alertname="CallsUnknown", alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="CallsUnknown", alertstate="firing", severity="warning", participant="payment"}', value: 1}]
  - name: ProviderAway
    interval: 1m
    input_series:
      - {series: 'provider_away_seconds{participant="payment", provider="bank", instance="a"}', values: 0x10 0+60x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ProviderAway", alertstate="firing"}', eval_time: 12m, exp_samples: []}
      - expr: ALERTS{alertname="ProviderAway", alertstate="firing"}
        eval_time: 20m
        exp_samples: [{labels: 'ALERTS{alertname="ProviderAway", alertstate="firing", severity="critical", participant="payment", provider="bank"}', value: 1}]
  - name: ParticipantSilent
    interval: 1m
    input_series:
      - {series: 'participant_silent{participant="payment"}', values: 0x10 1x20}
      - {series: 'participant_silent{participant="order"}', values: 0x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ParticipantSilent", alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="ParticipantSilent", alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="ParticipantSilent", alertstate="firing", severity="critical", participant="payment"}', value: 1}]
  - name: InstanceDown
    interval: 1m
    input_series:
      - {series: 'up{job="quadrille", instance="payment:8080"}', values: 1x10 0x20}
      - {series: 'up{job="quadrille", instance="order:8080"}', values: 1x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="InstanceDown", alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="InstanceDown", alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="InstanceDown", alertstate="firing", severity="critical", job="quadrille", instance="payment:8080"}', value: 1}]
  - name: BrokerAway
    interval: 1m
    input_series:
      - {series: 'broker_connected{participant="payment", instance="a"}', values: 1x10 0x20}
      - {series: 'broker_connected{participant="order", instance="b"}', values: 1x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="BrokerAway", alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="BrokerAway", alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="BrokerAway", alertstate="firing", severity="critical", participant="payment", instance="a"}', value: 1}]
  - name: DatabaseAway
    interval: 1m
    input_series:
      - {series: 'leases_current{participant="payment", instance="a"}', values: 1x10 0x20}
      - {series: 'leases_current{participant="order", instance="b"}', values: 1x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="DatabaseAway", alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="DatabaseAway", alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="DatabaseAway", alertstate="firing", severity="critical", participant="payment", instance="a"}', value: 1}]
  - name: OutboxOld
    interval: 1m
    input_series:
      - {series: 'outbox_oldest_age_seconds{participant="payment", instance="a"}', values: 50x10 70+60x20}
      - {series: 'outbox_oldest_age_seconds{participant="order", instance="b"}', values: 59x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="OutboxOld", alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="OutboxOld", alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="OutboxOld", alertstate="firing", severity="critical", participant="payment"}', value: 1}]
  - name: RelayNotPublishing
    interval: 1m
    input_series:
      - {series: 'outbox_pending{participant="payment", instance="a"}', values: 4x30}
      - {series: 'outbox_pending{participant="order", instance="b"}', values: 4x30}
      - {series: 'outbox_published_total{participant="payment", instance="a"}', values: 0+10x10 100x20}
      - {series: 'outbox_published_total{participant="order", instance="b"}', values: 0+10x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="RelayNotPublishing", alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="RelayNotPublishing", alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="RelayNotPublishing", alertstate="firing", severity="critical", participant="payment"}', value: 1}]
  - name: RelayWithoutLeader
    interval: 1m
    input_series:
      - {series: 'relay_leader{participant="payment", instance="a"}', values: 1x10 0x20}
      - {series: 'relay_leader{participant="order", instance="b"}', values: 0x30}
      - {series: 'relay_leader{participant="order", instance="c"}', values: 1x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="RelayWithoutLeader", alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="RelayWithoutLeader", alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="RelayWithoutLeader", alertstate="firing", severity="warning", participant="payment"}', value: 1}]
  - name: SlotLag
    interval: 1m
    input_series:
      - {series: 'relay_slot_lag_bytes{participant="payment", instance="a"}', values: 1000x10 300000000x20}
      - {series: 'relay_slot_lag_bytes{participant="order", instance="b"}', values: 268435456x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SlotLag", alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="SlotLag", alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="SlotLag", alertstate="firing", severity="warning", participant="payment"}', value: 1}]
  - name: SlotLost
    interval: 1m
    input_series:
      - {series: 'relay_slot_lost{participant="payment", instance="a"}', values: 0x10 1x10 0x10}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SlotLost", alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="SlotLost", alertstate="firing"}
        eval_time: 15m
        exp_samples: [{labels: 'ALERTS{alertname="SlotLost", alertstate="firing", severity="warning", participant="payment"}', value: 1}]
      - {expr: 'ALERTS{alertname="SlotLost", alertstate="firing"}', eval_time: 25m, exp_samples: []}
  - name: ConsumerLag
    interval: 1m
    input_series:
      - {series: 'consumer_pending_messages{participant="payment", context="order", instance="a"}', values: 600x10 1400x20}
      - {series: 'consumer_pending_messages{participant="order", context="payment", instance="b"}', values: 900x30}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ConsumerLag", alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="ConsumerLag", alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="ConsumerLag", alertstate="firing", severity="warning", participant="payment", context="order"}', value: 1}]
  - name: TrackerLag
    interval: 1m
    input_series:
      - {series: 'saga_tracker_lag_seconds{instance="tracker"}', values: 1x10 40x20}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="TrackerLag", alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="TrackerLag", alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="TrackerLag", alertstate="firing", severity="warning"}', value: 1}]
  - name: TrackerAbsent
    interval: 1m
    input_series:
      - {series: 'saga_tracker_lag_seconds{instance="tracker"}', values: 1x10 stale _x20}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="TrackerAbsent", alertstate="firing"}', eval_time: 10m, exp_samples: []}
      - expr: ALERTS{alertname="TrackerAbsent", alertstate="firing"}
        eval_time: 25m
        exp_samples: [{labels: 'ALERTS{alertname="TrackerAbsent", alertstate="firing", severity="warning"}', value: 1}]
