# Tests the alerts: promtool test rules alerts-test.yml
rule_files:
  - alerts.yml
evaluation_interval: 1m

tests:
  - name: one of three nodes is gone
    interval: 1m
    input_series:
      - series: 'up{job="dmcheck", instance="a"}'
        values: '1x20'
      - series: 'up{job="dmcheck", instance="b"}'
        values: '1x20'
      - series: 'up{job="dmcheck", instance="c"}'
        values: '1 1 1 0x17'
      - series: 'dmcheck_peer_links{job="dmcheck", instance="a"}'
        values: '2 2 2 1x17'
      - series: 'dmcheck_peer_links{job="dmcheck", instance="b"}'
        values: '2 2 2 1x17'
    alert_rule_test:
      - eval_time: 4m
        alertname: DmcheckNodeDown
      - eval_time: 10m
        alertname: DmcheckNodeDown
        exp_alerts:
          - exp_labels: {severity: ticket, job: dmcheck, instance: c}
            exp_annotations:
              summary: c does not answer
              description: "Shards that still have a majority keep serving, but may not survive a second loss. After replaceAfterSeconds the node's replicas are rebuilt if another node can take over."
              runbook: one-node-is-lost
      - eval_time: 10m
        alertname: DmcheckMajorityDown
      - eval_time: 15m
        alertname: DmcheckPeerLinksMissing

  - name: two of three are gone, and shards with them
    interval: 1m
    input_series:
      - series: 'up{job="dmcheck", instance="a"}'
        values: '1x20'
      - series: 'up{job="dmcheck", instance="b"}'
        values: '0x20'
      - series: 'up{job="dmcheck", instance="c"}'
        values: '0x20'
      - series: 'dmcheck_shards_without_leader{job="dmcheck", instance="a"}'
        values: '16x20'
    alert_rule_test:
      - eval_time: 5m
        alertname: DmcheckMajorityDown
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: "most nodes do not answer: nothing can be written"
              runbook: a-majority-is-lost
      - eval_time: 5m
        alertname: DmcheckShardsWithoutLeader
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: "16 shards have no leader: their users can be neither leased nor reported"
              runbook: a-majority-is-lost

  - name: one of three is cut off, and two serve
    interval: 1m
    input_series:
      - series: 'dmcheck_shards_without_leader{job="dmcheck", instance="a"}'
        values: '16x20'
      - series: 'dmcheck_shards_without_leader{job="dmcheck", instance="b"}'
        values: '0x10 16x10'
      - series: 'dmcheck_shards_without_leader{job="dmcheck", instance="c"}'
        values: '0x10 16x10'
    alert_rule_test:
      - eval_time: 9m
        alertname: DmcheckShardsWithoutLeader
      # Then the other two lose each other as well.
      - eval_time: 15m
        alertname: DmcheckShardsWithoutLeader
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: "16 shards have no leader: their users can be neither leased nor reported"
              runbook: a-majority-is-lost

  - name: shards wait for a dead node, at first without a node that could take over
    interval: 1m
    input_series:
      - series: 'dmcheck_shards_moving{job="dmcheck", instance="a", stage="waiting"}'
        values: '16x60'
      - series: 'dmcheck_members{job="dmcheck", instance="a", health="alive"}'
        values: '2x30 3x30'
      - series: 'dmcheck_replication_factor{job="dmcheck", instance="a"}'
        values: '3x60'
    alert_rule_test:
      - eval_time: 29m
        alertname: DmcheckMoveStuck
      - eval_time: 29m
        alertname: DmcheckMoveUnfinished
      - eval_time: 55m
        alertname: DmcheckMoveStuck
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "16 shards cannot move: a node that they need is not alive"
              runbook: one-node-is-lost

  - name: the authority was replaced, and the old one lasts another half an hour
    interval: 1m
    input_series:
      - series: 'dmcheck_former_authority_expiry_timestamp_seconds{job="dmcheck", instance="a"}'
        values: '1800x40'
    alert_rule_test:
      - eval_time: 10m
        alertname: DmcheckAuthorityReplaced
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "older copies of ca.pem stop working in 20m 0s"
              description: "A node was removed, or has returned with an empty folder. Give Prometheus and your other programs the new certs/ca.pem."
              runbook: one-node-is-lost
      - eval_time: 35m
        alertname: DmcheckAuthorityReplaced

  - name: a node of three cannot reach another
    interval: 1m
    input_series:
      - series: 'up{job="dmcheck", instance="a"}'
        values: '1x20'
      - series: 'up{job="dmcheck", instance="b"}'
        values: '1x20'
      - series: 'up{job="dmcheck", instance="c"}'
        values: '1x20'
      - series: 'dmcheck_peer_links{job="dmcheck", instance="a"}'
        values: '1x20'
      - series: 'dmcheck_peer_links{job="dmcheck", instance="b"}'
        values: '2x20'
    alert_rule_test:
      - eval_time: 10m
        alertname: DmcheckPeerLinksMissing
        exp_alerts:
          - exp_labels: {severity: ticket, job: dmcheck, instance: a}
            exp_annotations:
              summary: "a has 1 links, fewer than there are other nodes that answer"
              description: "A firewall, a name that resolves to another address, or an expired certificate between two nodes."
              runbook: a-certificate-has-expired

  - name: a cluster that was founded with one replica survives no failure by choice
    interval: 1m
    input_series:
      - series: 'dmcheck_replication_factor{job="dmcheck", instance="a"}'
        values: '1x130'
      - series: 'dmcheck_failures_survived{job="dmcheck", instance="a"}'
        values: '0x130'
      - series: 'dmcheck_members{job="dmcheck", instance="a", health="alive"}'
        values: '3x130'
    alert_rule_test:
      - eval_time: 2h
        alertname: DmcheckNoFailureSurvived

  - name: one of three nodes is drained, and the authority ends in 100 days
    interval: 1m
    input_series:
      - series: 'dmcheck_replication_factor{job="dmcheck", instance="a"}'
        values: '3x130'
      - series: 'dmcheck_failures_survived{job="dmcheck", instance="a"}'
        values: '1x10 0x120'
      - series: 'dmcheck_members{job="dmcheck", instance="a", health="alive"}'
        values: '3x130'
      - series: 'dmcheck_authority_expiry_timestamp_seconds{job="dmcheck", instance="a"}'
        values: '8640000x130'
    alert_rule_test:
      - eval_time: 30m
        alertname: DmcheckNoFailureSurvived
      - eval_time: 2h
        alertname: DmcheckNoFailureSurvived
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "the failure of one more node would stop a shard"
              description: "A node is down, drained or has a hanging disk. dmcheck node list says which."
              runbook: one-node-is-lost
      - eval_time: 2h
        alertname: DmcheckAuthorityEnds
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: "the cluster's certificate authority ends within half a year"
              description: "After that no client trusts any node. Removing a node makes a new authority."
              runbook: a-certificate-has-expired

  - name: a certificate was not renewed
    interval: 1m
    input_series:
      - series: 'dmcheck_certificate_expiry_timestamp_seconds{job="dmcheck", instance="a", shown_to="clients"}'
        values: '1735200x130'
      - series: 'dmcheck_certificate_expiry_timestamp_seconds{job="dmcheck", instance="a", shown_to="peers"}'
        values: '6919200x130'
    alert_rule_test:
      - eval_time: 2h
        alertname: DmcheckCertificateEnds
        exp_alerts:
          - exp_labels: {severity: ticket, job: dmcheck, instance: a, shown_to: clients}
            exp_annotations:
              summary: "the certificate that a shows to clients ends in 20d 0h 0m 0s"
              description: "A node renews its own certificate 30 days before it expires, so check its log and clock. The one for browsers is yours to renew."
              runbook: a-certificate-has-expired

  - name: a damaged replica waits for a majority, and is then replaced
    interval: 1m
    input_series:
      - series: 'dmcheck_damaged_replicas{job="dmcheck", instance="a", state="waiting"}'
        values: '0 1x4 0x5'
      - series: 'dmcheck_damaged_replicas{job="dmcheck", instance="a", state="replaced"}'
        values: '0x5 1x5'
    alert_rule_test:
      - eval_time: 4m
        alertname: DmcheckDamageFound
      - eval_time: 4m
        alertname: DmcheckDamageNotRepaired
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: 1 damaged replicas cannot be replaced
              description: "They have no healthy majority. `dmcheck node list` names the files."
              runbook: a-file-is-damaged
      - eval_time: 8m
        alertname: DmcheckDamageNotRepaired
      - eval_time: 8m
        alertname: DmcheckDamageFound
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: 1 damaged replicas were replaced within a day
              description: "`dmcheck node list` names the node. Check its disk and memory."
              runbook: a-file-is-damaged

  - name: moves make no progress, and only the leader knows of the stalled replica
    interval: 1m
    input_series:
      - series: 'dmcheck_replicas_stalled{job="dmcheck", instance="a"}'
        values: '0 1 1 0 1x10 0x10'
      - series: 'dmcheck_replicas_stalled{job="dmcheck", instance="b"}'
        values: '0x25'
      - series: 'dmcheck_shards_moving{job="dmcheck", instance="a", stage="copying"}'
        values: '3x25'
      - series: 'dmcheck_shards_moving{job="dmcheck", instance="a", stage="leading"}'
        values: '2x25'
    alert_rule_test:
      - eval_time: 7m
        alertname: DmcheckReplicaStalled
      - eval_time: 10m
        alertname: DmcheckReplicaStalled
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: 1 replicas are behind their leader and come no closer
              description: "Their nodes answer. `dmcheck shard list` names them, and the leader's log says why a copy fails."
              runbook: a-replica-makes-no-progress
      - eval_time: 20m
        alertname: DmcheckReplicaStalled
      - eval_time: 10m
        alertname: DmcheckMoveUnfinished
      - eval_time: 20m
        alertname: DmcheckMoveUnfinished
        exp_alerts:
          - exp_labels: {severity: ticket, stage: leading}
            exp_annotations:
              summary: 2 shards stay at the stage leading, which takes seconds
              runbook: a-replica-makes-no-progress

  - name: waiting users and nobody at work
    interval: 1m
    input_series:
      - series: 'dmcheck_leases_live{job="dmcheck", instance="a"}'
        values: '0x60'
      - series: 'dmcheck_tasks{job="dmcheck", instance="a", state="pending"}'
        values: '10x60'
      - series: 'dmcheck_tasks{job="dmcheck", instance="a", state="bucketed"}'
        values: '180x60'
    alert_rule_test:
      - eval_time: 45m
        alertname: DmcheckNobodyWorks
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: users wait to be checked, and nobody has taken a lease for half an hour
              runbook: nobody-gets-work

  - name: a backup after ten hours, and then none
    interval: 5m
    input_series:
      - series: 'dmcheck_last_backup_timestamp_seconds{job="dmcheck", instance="a"}'
        values: '0x119 36000x400'
    alert_rule_test:
      - eval_time: 35h
        alertname: DmcheckBackupOld
        exp_alerts: []
      - eval_time: 39h
        alertname: DmcheckBackupOld
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: no backup has been completed for more than a day
              runbook: backups-do-not-happen
