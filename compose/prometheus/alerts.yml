# Alerts for operators. Each description gives the first thing to do. The objectives of steps and the deadlines of sagas
# are in objectives.yml, which is derived from the contracts.
#
# Several instances of a participant sample the same database and report the same value, so rules use max and not sum.
groups:
  - name: sagas
    rules:
      - alert: SagaStuck
        expr: sum by (saga, cause) (saga_stuck) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} sagas {{ $labels.saga }} are stuck ({{ $labels.cause }})"
          description: >-
            These sagas cannot continue without an operator. Find the step and the cause with
            `quadrille parked list --participant P`, fix the cause, then run `quadrille parked retry`. Remove a message that can
            never be handled with `quadrille parked discard --why`.
      - alert: SagaRunsLong
        expr: max by (saga) (saga_oldest_running_age_seconds) > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the oldest running saga {{ $labels.saga }} started {{ $value | humanizeDuration }} ago"
          description: >-
            Find the pending step: `quadrille replay --saga ID` shows the saga's events, and
            `quadrille parked list --participant P` shows stuck messages. Check saga_waiting by step for other sagas that wait for
            the same step.
      - alert: StepStuck
        expr: max by (participant, reason) (stuck_messages) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} messages of {{ $labels.participant }} are stuck ({{ $labels.reason }})"
          description: >-
            `quadrille parked list --participant {{ $labels.participant }}` shows the step and the reason. Technical or overload
            error: fix the cause, then run `quadrille parked retry`. Contract error: first deploy a version that can handle the
            message. Business error: decide whether to retry or to run `quadrille parked discard --why`.
      - alert: ParkedGrows
        expr: sum by (participant, reason) (increase(messages_parked_total[15m])) > 5
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.participant }} has parked {{ $value | humanize }} messages in 15 minutes ({{ $labels.reason }})"
          description: >-
            The messages probably share one cause; see `quadrille parked list --participant {{ $labels.participant }}`. After a
            recent deployment, `quadrille can-deploy` and `quadrille diff` show the changes; roll back, then run
            `quadrille parked retry`.
      - alert: HoldsExpired
        expr: max by (participant) (holds_expired) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.participant }} has {{ $value }} expired holds"
          description: >-
            Money or stock is held for sagas that should have ended. The log of {{ $labels.participant }} lists these sagas once
            an hour. `quadrille replay --saga ID` shows where each stopped, and `quadrille parked list` shows whether its timer
            step is stuck.
      - alert: CallsUnknown
        expr: max by (participant) (calls_unknown) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.participant }} has outside calls that no step has recorded"
          description: >-
            A provider may have applied calls that it has not answered, or whose step has refused afterwards. `quadrille calls list`
            shows their keys and whether they are still retried. Look the others up at the provider, and run `quadrille calls settle`.
      - alert: ProviderAway
        expr: max by (participant, provider) (provider_away_seconds) > 120
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "provider {{ $labels.provider }} of {{ $labels.participant }} has been away for {{ $value | humanizeDuration }}"
          description: >-
            Its calls wait and go on by themselves. `quadrille status` shows how many, and `quadrille where SAGA` shows the error.
            If the provider is up, check its URL and its token.
  - name: health
    interval: 5s
    rules:
      - alert: HealthCheckFails
        expr: >-
          max by (participant, check) (health_check_failing{check!~"broker|database|leases|steps"}
          or min_over_time(health_check_failing{check=~"broker|database"}[15s])) == 1
        for: 0s  # the participant has waited already
        labels: {severity: critical}
        annotations:
          summary: "the {{ $labels.check }} check of {{ $labels.participant }} fails"
          description: >-
            `quadrille status` and the log give the cause. For the checks topology and stream, run `quadrille recover`.
  - name: participants
    rules:
      - alert: WebhooksAtRisk
        expr: max by (participant) (webhooks_at_risk) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.participant }} refuses or drops webhooks, or has little room for them"
          description: >-
            `quadrille status` gives the cause: invalid signatures, notices that no saga has claimed, or a nearly full store.
      - alert: ParticipantSilent
        expr: max by (participant) (participant_silent) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "participant {{ $labels.participant }} is silent although sagas wait for it"
          description: >-
            Check that an instance is running; its /live and /ready list the failing checks.
            `quadrille check CONTRACTS --server URL` reports missing consumers, and `quadrille deploy CONTRACTS` creates them.
      - alert: InstanceDown
        expr: up{job=~"quadrille|tracker"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not respond"
          description: >-
            Restart the instance and read the end of its log. Exit code 2 means a configuration error, and the log names the
            setting. If another instance is running, it has taken over the leases.
      - alert: BrokerAway
        expr: min by (participant, instance) (broker_connected) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.participant }} has no connection to NATS"
          description: >-
            No events are lost: they wait in the outbox. Check that a majority of the NATS servers is running and has a leader.
            `quadrille check CONTRACTS --server URL` queries NATS as the service would.
      - alert: DatabaseAway
        expr: min by (participant, instance) (leases_current) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.participant }} cannot renew its leases"
          description: >-
            PostgreSQL does not respond in time, and the instance handles no messages until it does. Its log has the cause. After
            a restore, run `quadrille migrate --participant {{ $labels.participant }}` before starting the service.
  - name: transport
    rules:
      - alert: OutboxOld
        expr: max by (participant) (outbox_oldest_age_seconds) > 60
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "an event of {{ $labels.participant }} has waited {{ $value | humanizeDuration }} to be published"
          description: >-
            Other participants are not receiving these events. Check that NATS is reachable and that stream EVT is not full (with
            discard new, a full stream rejects messages). `quadrille check CONTRACTS --server URL --as {{ $labels.participant }}`
            tests the publish permissions.
      - alert: RelayNotPublishing
        expr: >-
          max by (participant) (outbox_pending) > 0
          and on (participant) sum by (participant) (rate(outbox_published_total[2m])) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "the relay of {{ $labels.participant }} is not publishing; {{ $value }} events are pending"
          description: >-
            Check relay_leader. If there is no leader, no instance could acquire the lease; restart one. Otherwise the leader's
            log shows the broker's response. `quadrille check CONTRACTS --server URL --as {{ $labels.participant }}` tests its
            permissions.
      - alert: RelayWithoutLeader
        expr: sum by (participant) (relay_leader) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "no instance of {{ $labels.participant }} publishes"
          description: >-
            No scraped instance holds the relay's lease. Restart an instance. If that does not help, /ready shows whether leases
            can be renewed, and `quadrille migrate --participant {{ $labels.participant }}` shows whether the schema is complete.
      - alert: SlotLag
        expr: max by (participant) (relay_slot_lag_bytes) > 256 * 1024 * 1024
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "PostgreSQL keeps {{ $value | humanize1024 }}B of log for the replication slot of {{ $labels.participant }}"
          description: >-
            The slot has no reader, or a slow one, so WAL fills the disk up to max_slot_wal_keep_size. If the relay was switched
            to polling, run `quadrille migrate --drop-log-tailing`. If it should tail the log, start an instance; it logs the
            cause if it falls back to polling.
      - alert: SlotLost
        expr: max by (participant) (relay_slot_lost) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "PostgreSQL has invalidated the replication slot of {{ $labels.participant }}"
          description: >-
            The slot exceeded max_slot_wal_keep_size. No events are lost, because the relay polls the outbox. Create the slot again with
            `quadrille migrate --log-tailing`, or remove it with `quadrille migrate --drop-log-tailing`.
      - alert: ConsumerLag
        expr: sum by (participant, context) (consumer_pending_messages) > 1000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.participant }} has a backlog of {{ $value }} messages from {{ $labels.context }}"
          description: >-
            Messages arrive faster than the participant handles them. transaction_duration_seconds and step_duration_seconds show
            where the time goes. Start another instance, and add partitions if there is only one.
            `quadrille parked list --participant {{ $labels.participant }}` shows failures.
      - alert: StepHangs
        expr: sum by (participant, step) (steps_hanging) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "step {{ $labels.step }} of {{ $labels.participant }} does not return"
          description: >-
            `quadrille status` names the saga. Check the system that the step calls, and give the call a timeout. A restart ends
            threads that never return.
      - alert: TrackerLag
        expr: max(saga_tracker_lag_seconds) > 30
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "the tracker is {{ $value | humanizeDuration }} behind"
          description: >-
            The reported states and ages of sagas are out of date; the sagas themselves are not affected. Check the tracker's log
            and database. `quadrille replay --saga ID` reads the current history directly from the stream.
      - alert: TrackerAbsent
        expr: absent(saga_tracker_lag_seconds)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "no tracker is scraped"
          description: >-
            Stuck and long-running sagas are not being reported. Start the tracker. Until then, use `quadrille parked list` for
            each participant and `quadrille replay --saga ID`.
