# What a person has to hear of. Each description says what to do first. The objectives of steps and the deadlines of sagas
# are in objectives.yml, which is derived from the contracts.
#
# Several instances of a participant see the same database: what they sample of it is the same number, hence max and not sum.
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
            Customers wait and nothing goes on by itself. See which step and why with `quadrille parked list --participant P`, mend
            the cause, then `quadrille parked retry`; what can never be handled goes with `quadrille parked discard --because`.
      - alert: SagaRunsLong
        expr: max by (saga) (saga_oldest_running_age_seconds) > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the oldest running saga {{ $labels.saga }} began {{ $value | humanizeDuration }} ago"
          description: >-
            Find out where it waits: `quadrille replay --saga ID` shows its events, `quadrille parked list --participant P` what is
            held up. Look at saga_waiting by step for others that wait at the same place.
      - alert: StepStuck
        expr: max by (participant, reason) (stuck_messages) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} messages of {{ $labels.participant }} are stuck ({{ $labels.reason }})"
          description: >-
            `quadrille parked list --participant {{ $labels.participant }}` names step and reason. Technical and overload: mend the
            cause, then `quadrille parked retry`. Contract: deploy what understands the message first. Business: decide, then retry
            or `quadrille parked discard --because`.
      - alert: ParkedGrows
        expr: sum by (participant, reason) (increase(messages_parked_total[15m])) > 5
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.participant }} has parked {{ $value | humanize }} messages in 15 minutes ({{ $labels.reason }})"
          description: >-
            One cause most likely has hit them all: `quadrille parked list --participant {{ $labels.participant }}`. If a deployment
            came before, `quadrille can-deploy` and `quadrille diff` say what changed; roll back, then `quadrille parked retry`.
      - alert: HoldsExpired
        expr: max by (participant) (holds_expired) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.participant }} holds {{ $value }} amounts past their time"
          description: >-
            Money or stock is set aside for sagas that should have ended. The log of {{ $labels.participant }} names the sagas once an
            hour; `quadrille replay --saga ID` shows where each stopped, `quadrille parked list` whether its timer step is stuck.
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
            `quadrille status` and /ready give the cause. For the checks topology and stream, run `quadrille recover`.
  - name: participants
    rules:
      - alert: ParticipantSilent
        expr: max by (participant) (participant_silent) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "participant {{ $labels.participant }} is silent although sagas wait for it"
          description: >-
            Is an instance of it running? /live and /ready of each instance name what it lacks. `quadrille check CONTRACTS --server
            URL` says whether its consumers are there, `quadrille deploy CONTRACTS` makes them.
      - alert: InstanceDown
        expr: up{job=~"quadrille|tracker"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not respond"
          description: >-
            Start it again and read the end of its log: exit code 2 means that its set-up is wrong and names the setting. Its leases
            have gone to another instance where there is one.
      - alert: BrokerAway
        expr: min by (participant, instance) (broker_connected) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.participant }} has no connection to NATS"
          description: >-
            Nothing is lost: what is accepted waits in the outbox. See whether a majority of the NATS servers runs and has a leader;
            `quadrille check CONTRACTS --server URL` asks it as the service would.
      - alert: DatabaseAway
        expr: min by (participant, instance) (leases_current) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.participant }} cannot renew its leases"
          description: >-
            PostgreSQL does not respond in time; it handles nothing until it does. /ready gives the reason. After a restore run
            `quadrille migrate --participant {{ $labels.participant }}` before the service.
  - name: transport
    rules:
      - alert: OutboxOld
        expr: max by (participant) (outbox_oldest_age_seconds) > 60
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "an event of {{ $labels.participant }} has waited {{ $value | humanizeDuration }} to be published"
          description: >-
            Other participants do not hear what has happened. Is NATS there and has stream EVT room (discard new refuses when it is
            full)? `quadrille check CONTRACTS --server URL --as {{ $labels.participant }}` says whether it may publish.
      - alert: RelayNotPublishing
        expr: >-
          max by (participant) (outbox_pending) > 0
          and on (participant) sum by (participant) (rate(outbox_published_total[2m])) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "the relay of {{ $labels.participant }} publishes nothing of {{ $value }} events"
          description: >-
            See relay_leader: without one, no instance could take the lease; restart one. With one, its log says what the broker
            answers. `quadrille check CONTRACTS --server URL --as {{ $labels.participant }}` tests its permissions.
      - alert: RelayWithoutLeader
        expr: sum by (participant) (relay_leader) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "no instance of {{ $labels.participant }} publishes"
          description: >-
            The lease of the relay is not held by any scraped instance. Restart an instance; if that does not help, /ready says whether
            leases can be renewed, and `quadrille migrate --participant {{ $labels.participant }}` whether the schema is complete.
      - alert: SlotLag
        expr: max by (participant) (relay_slot_lag_bytes) > 256 * 1024 * 1024
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "PostgreSQL keeps {{ $value | humanize1024 }}B of log for the replication slot of {{ $labels.participant }}"
          description: >-
            Nobody reads the slot, or not fast enough; the log fills the disk up to max_slot_wal_keep_size. If the relay polls now:
            `quadrille migrate --drop-log-tailing`. If it is to tail: start an instance, whose log says why it polls.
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
          summary: "{{ $labels.participant }} has {{ $value }} messages of {{ $labels.context }} before it"
          description: >-
            It is slower than what comes in. transaction_duration_seconds and step_duration_seconds say where the time goes; start
            another instance, which takes over lanes. `quadrille parked list --participant {{ $labels.participant }}` shows failures.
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
            States and ages of sagas are older than they look; the sagas themselves go on. Look at the tracker's log and database;
            `quadrille replay --saga ID` reads the truth from the stream meanwhile.
      - alert: TrackerAbsent
        expr: absent(saga_tracker_lag_seconds)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "no tracker is scraped"
          description: >-
            Nobody tells of stuck or old sagas as a whole. Start the tracker; until then `quadrille parked list` of each participant
            and `quadrille replay --saga ID` are what there is.
