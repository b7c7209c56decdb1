# Alerts. Severity `page` needs attention now, and `ticket` today. Each node reports its own view of the cluster, and
# usually the worst value counts. `runbook` names a section of the manual's Runbooks.md.
groups:
  - name: dmcheck-cluster
    rules:
      - alert: DmcheckNodeDown
        expr: up{job="dmcheck"} == 0
        for: 2m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "Shards that still have a majority keep serving, but may not survive a second loss. After replaceAfterSeconds the node's replicas are rebuilt if another node can take over."
          runbook: one-node-is-lost

      - alert: DmcheckMajorityDown
        expr: count(up{job="dmcheck"} == 0) > count(up{job="dmcheck"}) / 2
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "most nodes do not answer: nothing can be written"
          runbook: a-majority-is-lost

      - alert: DmcheckShardsWithoutLeader
        # The median, because a node that is cut off sees no leader although the others serve.
        expr: quantile(0.5, dmcheck_shards_without_leader) > 0
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "{{ $value }} shards have no leader: their users can be neither leased nor reported"
          runbook: a-majority-is-lost

      - alert: DmcheckNoFailureSurvived
        expr: >-
          min(dmcheck_failures_survived) == 0
          and max(dmcheck_replication_factor) >= 3 and max(sum by (instance) (dmcheck_members)) >= 3
        for: 30m
        labels:
          severity: ticket
        annotations:
          summary: "the failure of one more node would stop a shard"
          description: "A node is down, drained or has a hanging disk. dmcheck node list says which."
          runbook: one-node-is-lost

      - alert: DmcheckUnderReplicated
        expr: max(dmcheck_underreplicated_shards) > 0
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $value }} shards have a replica that does not work"
          description: "This has lasted longer than a restart or the replacement of a lost node. Check that another node can take the replicas."
          runbook: one-node-is-lost

      - alert: DmcheckMoveStuck
        # With too few nodes no move is possible, and DmcheckUnderReplicated says so.
        expr: >-
          max(dmcheck_shards_moving{stage="waiting"}) > 0
          unless max(dmcheck_members{health="alive"}) < max(dmcheck_replication_factor)
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $value }} shards cannot move: a node that they need is not alive"
          runbook: one-node-is-lost

      - alert: DmcheckDamageFound
        expr: max(dmcheck_damaged_replicas{state="replaced"}) > 0
        labels:
          severity: ticket
        annotations:
          summary: "{{ $value }} damaged replicas were replaced within a day"
          description: "`dmcheck node list` names the node. Check its disk and memory."
          runbook: a-file-is-damaged

      - alert: DmcheckDamageNotRepaired
        expr: max(dmcheck_damaged_replicas{state="waiting"}) > 0
        for: 2m
        labels:
          severity: page
        annotations:
          summary: "{{ $value }} damaged replicas cannot be replaced"
          description: "They have no healthy majority. `dmcheck node list` names the files."
          runbook: a-file-is-damaged

      - alert: DmcheckReplicaStalled
        expr: max(dmcheck_replicas_stalled) > 0
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $value }} replicas are behind their leader and come no closer"
          description: "Their nodes answer. `dmcheck shard list` names them, and the leader's log says why a copy fails."
          runbook: a-replica-makes-no-progress

      - alert: DmcheckMoveUnfinished
        expr: max by (stage) (dmcheck_shards_moving{stage=~"joint|leading|removing"}) > 0
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $value }} shards stay at the stage {{ $labels.stage }}, which takes seconds"
          runbook: a-replica-makes-no-progress

      - alert: DmcheckPeerLinksMissing
        expr: dmcheck_peer_links < on() group_left() (count(up{job="dmcheck"} == 1) - 1)
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} links, fewer than there are other nodes that answer"
          description: "A firewall, a name that resolves to another address, or an expired certificate between two nodes."
          runbook: a-certificate-has-expired

  - name: dmcheck-node
    rules:
      - alert: DmcheckClockOff
        expr: abs(dmcheck_clock_offset_seconds) > 0.25
        for: 2m
        labels:
          severity: ticket
        annotations:
          summary: "the clock of {{ $labels.instance }} is {{ $value }} s off its peers' median"
          description: "Beyond 0.5 s the node leads only the shards that no other node can lead."
          runbook: a-clock-is-wrong

      - alert: DmcheckAuthorityEnds
        expr: min(dmcheck_authority_expiry_timestamp_seconds) - time() < 182 * 86400
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: "the cluster's certificate authority ends within half a year"
          description: "After that no client trusts any node. Removing a node makes a new authority."
          runbook: a-certificate-has-expired

      - alert: DmcheckAuthorityReplaced
        expr: min(dmcheck_former_authority_expiry_timestamp_seconds - time() > 0)
        labels:
          severity: ticket
        annotations:
          summary: "older copies of ca.pem stop working in {{ $value | humanizeDuration }}"
          description: "A node was removed, or has returned with an empty folder. Give Prometheus and your other programs the new certs/ca.pem."
          runbook: one-node-is-lost

      - alert: DmcheckCertificateEnds
        expr: dmcheck_certificate_expiry_timestamp_seconds - time() < 21 * 86400
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: "the certificate that {{ $labels.instance }} shows to {{ $labels.shown_to }} ends in {{ $value | humanizeDuration }}"
          description: "A node renews its own certificate 30 days before it expires, so check its log and clock. The one for browsers is yours to renew."
          runbook: a-certificate-has-expired

      - alert: DmcheckDiskAlmostFull
        expr: dmcheck_data_free_bytes / dmcheck_data_size_bytes < 0.15
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "the disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} left"
          runbook: a-disk-is-full

      - alert: DmcheckDiskFull
        expr: dmcheck_data_free_bytes < 1073741824
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "the disk of {{ $labels.instance }} has {{ $value | humanize1024 }}B left: the node exits when a write fails"
          runbook: a-disk-is-full

      - alert: DmcheckServerErrors
        expr: sum by (instance, route) (rate(dmcheck_http_answers_total{status="5xx"}[5m])) > 0.5
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.instance }} answers {{ $value }} calls a second of {{ $labels.route }} with an error"
          runbook: a-node-is-slow-or-fails-calls

      - alert: DmcheckSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(dmcheck_http_request_seconds_bucket{route="/v1/leases/{lease}/results"}[5m]))) > 1
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "storing results takes {{ $value }} s at {{ $labels.instance }} (99th percentile)"
          runbook: a-node-is-slow-or-fails-calls

      - alert: DmcheckBackupOld
        expr: time() - max(dmcheck_last_backup_timestamp_seconds) > 26 * 3600
        for: 2h
        labels:
          severity: ticket
        annotations:
          summary: "no backup has been completed for more than a day"
          runbook: backups-do-not-happen

  - name: dmcheck-work
    rules:
      - alert: DmcheckWaitsTooLong
        expr: max(dmcheck_oldest_waiting_seconds) > 86400
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "a task has waited {{ $value | humanizeDuration }}"
          description: "Longer than maxWaitSeconds by default. Are there volunteers? Is the service paused? Are clients quarantined?"
          runbook: nobody-gets-work

      - alert: DmcheckNobodyWorks
        expr: max(dmcheck_leases_live) == 0 and max(sum by (instance) (dmcheck_tasks{state=~"pending|bucketed"})) > 0
        for: 30m
        labels:
          severity: ticket
        annotations:
          summary: "users wait to be checked, and nobody has taken a lease for half an hour"
          runbook: nobody-gets-work

      - alert: DmcheckAlarm
        expr: sum by (instance) (increase(dmcheck_alarms_total[10m])) > 0
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.instance }} has raised an alarm; its log says which (level warning or error)"
          runbook: a-node-is-slow-or-fails-calls
