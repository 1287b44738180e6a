# Alert rules for Prometheus, for every kind of node. They assume one cluster for each `job`. A rule stays silent on nodes that
# do not have its metrics. Adjust the thresholds to your workload. See docs/operations/monitoring.md.
groups:
  # Every kind of node.
  - name: coterie-nodes
    rules:
      - alert: CoterieNodeDown
        expr: up == 0 and on (job) last_over_time(coterie_group_term[1d])
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          description: "Start the node. If it runs, its log says what it waits for."
      - alert: CoterieNoLeader
        expr: max by (job, group) (coterie_group_has_leader) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The group {{ $labels.group }} has no leader, so writes fail."
          description: "Bring a majority of the voters back, and check the network between them."
      - alert: CoterieNodeCutOff
        expr: coterie_group_has_leader == 0 and on (job, group) coterie_group_is_leader == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not reach the leader of {{ $labels.group }}."
          description: "Check the node's network and its log."
      - alert: CoterieTooFewVoters
        expr: max by (job, group) (coterie_group_voters) < 3
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The group {{ $labels.group }} cannot lose a voter."
          description: "Run at least three nodes. If one node is what you want, remove this rule."
      - alert: CoterieFrequentElections
        expr: max by (job, group) (delta(coterie_group_term[30m])) > 10
        labels: { severity: warning }
        annotations:
          summary: "The group {{ $labels.group }} keeps changing its leader."
          description: "Look for a slow disk, a blocked event loop or a node that restarts."
      - alert: CoterieWritesPilingUp
        expr: coterie_group_pending_writes > 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} writes are waiting on {{ $labels.instance }}."
          description: "Check the disks of the voters, or write less at a time."
      - alert: CoterieSlowWrites
        expr: histogram_quantile(0.99, sum by (job, group, le) (rate(coterie_write_duration_seconds_bucket[5m]))) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Writes to {{ $labels.group }} take up to {{ $value | humanizeDuration }}."
          description: "Check the disks of the voters, and the network between them."
      - alert: CoterieNodeHasProblem
        expr: coterie_health_problems > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has a problem, such as a disk that hangs."
          description: "The node's log names the problem."
      - alert: CoterieDamagedData
        expr: increase(coterie_health_damage_found_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has found damaged data."
          description: "The node repairs itself. If this happens again, replace its disk."
      - alert: CoterieDamageNotRepaired
        expr: increase(coterie_health_damage_found_total[1h]) > 0 unless increase(coterie_health_repairs_total[1h]) > 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has not repaired its damaged data."
          description: "The repair needs another node with a good copy. Without one, restore a backup."
      - alert: CoterieDataNotVerified
        expr: changes(coterie_health_scrub_passes_total[1d]) == 0
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has not verified its stored data for a day."
          description: "Check the node's disk and its log."
      - alert: CoterieCertificateExpiring
        expr: coterie_transport_certificate_expiring == 1 or coterie_listener_certificate_expiring == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires soon, or is not valid."
          description: "The node's log names the file. Renew it."
  # The nodes of `openCluster` and `coterie serve`.
  - name: coterie-cluster
    rules:
      - alert: CoterieProblem
        expr: max by (job, kind, name, level) (coterie_problem)
        for: 10m
        labels: { severity: '{{ if eq $labels.level "minor" }}info{{ else }}warning{{ end }}' }
        annotations:
          summary: "The cluster needs attention: {{ $labels.kind }} {{ $labels.name }}"
          description: "The command problems and the console's overview say what to do."
      - alert: CoterieNodeNotReady
        expr: coterie_cluster_ready == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is not ready."
          description: "The node's log says whether it is catching up, or lacks a majority."
      - alert: CoterieTokenExpiring
        expr: coterie_tokens_expiring > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Clients of {{ $labels.instance }} use a token that expires soon."
          description: "The node's log names the token. Give its clients a new one."
      - alert: CoterieVoterDown
        expr: max by (job) (coterie_cluster_voters - coterie_cluster_voters_up) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A voter is down."
          description: "Start the voter, or add a node that can take its vote."
      - alert: CoterieDependsOnOneZone
        expr: max by (job) (coterie_cluster_zones_critical) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The loss of one zone would stop the cluster."
          description: "Run nodes in at least three zones."
      - alert: CoterieBackupFailing
        expr: max by (job) (coterie_backup_failing) == 1
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "The continuous backup is failing or stale."
          description: "Check the backup's storage and its credentials. The log has the error."
      - alert: CoterieDiskAlmostFull
        expr: coterie_disk_free_bytes < 2 * coterie_disk_free_bytes_min or coterie_disk_free_bytes < coterie_disk_state_bytes / 2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has only {{ $value | humanize1024 }}B of free disk space."
          description: "Free some space on the node's disk, or enlarge it."
      - alert: CoterieStoreAlmostFull
        expr: >-
          max by (job) (coterie_store_bytes / coterie_store_bytes_max or etcd_mvcc_db_total_size_in_bytes /
          etcd_server_quota_backend_bytes and on (job, instance) coterie_group_term) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The store is {{ $value | humanizePercentage }} full."
          description: "Delete keys, or raise the quota, before writes fail."
      - alert: CoterieQueuesAlmostFull
        expr: max by (job) (coterie_queue_used_bytes / coterie_queue_bytes_max) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The queues are {{ $value | humanizePercentage }} full."
          description: "Add workers, delete dead letters, or raise the quota."
      - alert: CoterieOneQueueAlmostFull
        expr: max by (job) (coterie_queue_fullest_ratio) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A queue is {{ $value | humanizePercentage }} full."
          description: "The console's page Queues shows which one. Add workers, or raise its bytesMax."
  # Jobs and workflows. Every node reports those of the whole cluster, hence `max`.
  - name: coterie-jobs
    rules:
      - alert: CoterieNewDeadLetters
        expr: max by (job) (increase(coterie_queue_died_total[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "Jobs or messages have failed permanently."
          description: "Look at their errors in the console, then retry or delete them."
      - alert: CoterieJobsWaitTooLong
        expr: max by (job, queue) (coterie_work_problem{kind=~"stuck|backlog"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Jobs of {{ $labels.queue }} have waited too long."
          description: "The console's overview and the log say why: too few workers, a job that hangs, or a busy key."
      - alert: CoterieQueueWithoutWorkers
        expr: >-
          max by (job, queue) (coterie_jobs_ready > 0 and coterie_jobs_workers + coterie_jobs_running +
          coterie_jobs_paused + increase(coterie_jobs_wait_seconds_count[5m]) == 0)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} jobs of {{ $labels.queue }} are waiting, and no worker takes them."
          description: "Start a worker for exactly this name."
      - alert: CoterieJobsExpired
        expr: max by (job, queue) (coterie_work_problem{kind="expired"})
        labels: { severity: warning }
        annotations:
          summary: "Jobs of {{ $labels.queue }} have expired, and will not run."
          description: "Check that workers keep up and that attempts succeed, or raise ttlMs."
      - alert: CoterieWorkerLost
        expr: max by (job, worker) (coterie_work_problem{kind="worker-lost"})
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The worker {{ $labels.worker }} has crashed, is blocked or is cut off."
          description: "Check its log and its network."
      - alert: CoterieManyAttemptsFail
        expr: >-
          max by (job, queue) (rate(coterie_jobs_failed_attempts_total[10m]) /
          (rate(coterie_jobs_failed_attempts_total[10m]) + rate(coterie_jobs_completed_total[10m]))) > 0.25
          and max by (job, queue) (increase(coterie_jobs_failed_attempts_total[10m])) > 5
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the attempts of {{ $labels.queue }} fail."
          description: "Look at their errors in the console."
      - alert: CoterieRunsFailed
        expr: >-
          max by (job, workflow) (delta(coterie_workflow_runs{status="failed"}[15m]) > 0 or
          coterie_workflow_runs{status="failed"} >= 1000)
        labels: { severity: warning }
        annotations:
          summary: "Runs of {{ $labels.workflow }} have failed."
          description: "Open them in the console, and retry them from the step that has failed."
      - alert: CoterieAlarmsStuck
        expr: >-
          max by (job, workflow, kind) (coterie_work_problem{kind=~"blocked|stranded"}
          unless on (job, workflow) coterie_workflow_runs)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Alarms of {{ $labels.workflow }} are {{ $labels.kind }}."
          description: "The console says why. Usually no running process defines their type."
      - alert: CoterieRunsStuck
        expr: max by (job, workflow, status) (coterie_workflow_runs{status=~"blocked|stranded"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} runs of {{ $labels.workflow }} are {{ $labels.status }}."
          description: "The console says why. Usually no running process has their workflow or version."
