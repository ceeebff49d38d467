# Run with: promtool test rules tandem.rules.test.yml
rule_files: [tandem.rules.yml]
evaluation_interval: 1m
tests:
  - name: TandemInstanceDown
    interval: 1m
    input_series:
      - series: up{job="t",instance="a"}
        values: 1x10 0x20
      - series: tandem_build_info{job="t",instance="a"}
        values: 1x10 stale
      - series: up{job="node",instance="b"}
        values: 0x30
    alert_rule_test:
      - { alertname: TandemInstanceDown, eval_time: 14m, exp_alerts: [] }
      - alertname: TandemInstanceDown
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, job: t, instance: a }
            exp_annotations:
              summary: 'Tandem at a cannot be scraped.'
              runbook: docs/runbook.md#tandeminstancedown

  - name: TandemReloadFailed
    interval: 1m
    input_series:
      - series: tandem_config_last_reload_successful{instance="a"}
        values: 1x10 0x20
    alert_rule_test:
      - { alertname: TandemReloadFailed, eval_time: 19m, exp_alerts: [] }
      - alertname: TandemReloadFailed
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: 'Tandem at a could not reload its configuration.'
              runbook: docs/runbook.md#tandemreloadfailed

  - name: TandemTaskFailing
    interval: 1m
    input_series:
      - series: tandem_task_failing{instance="a",task="layout"}
        values: _x10 1x20
    alert_rule_test:
      - { alertname: TandemTaskFailing, eval_time: 19m, exp_alerts: [] }
      - alertname: TandemTaskFailing
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, task: layout }
            exp_annotations:
              summary: 'The task "layout" keeps failing at a.'
              runbook: docs/runbook.md#tandemtaskfailing

  - name: TandemOverMemoryBudget
    interval: 1m
    input_series:
      - series: tandem_memory_over_budget{instance="a",kind="rule",name="path:rate5m",cluster="shop",label="path"}
        values: 1x5
    alert_rule_test:
      - { alertname: TandemOverMemoryBudget, eval_time: 0m, exp_alerts: [] }
      - alertname: TandemOverMemoryBudget
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, kind: rule, name: 'path:rate5m', cluster: shop, label: path }
            exp_annotations:
              summary: 'The rule path:rate5m has no memory for cluster "shop", where the label "path" has grown.'
              runbook: docs/runbook.md#tandemovermemorybudget

  - name: TandemTopicsMisconfigured
    interval: 1m
    input_series:
      - series: tandem_log_harmful_topic_settings{instance="a"}
        values: 0x10 2x20
    alert_rule_test:
      - { alertname: TandemTopicsMisconfigured, eval_time: 19m, exp_alerts: [] }
      - alertname: TandemTopicsMisconfigured
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: 'Kafka’s topics have settings that refuse records, or remove them earlier than configured.'
              runbook: docs/runbook.md#tandemtopicsmisconfigured

  - name: TandemKafkaErrors
    interval: 1m
    input_series:
      - series: tandem_log_lasting_errors_total{instance="a",operation="read"}
        values: 0x10 60+60x20
    alert_rule_test:
      - { alertname: TandemKafkaErrors, eval_time: 19m, exp_alerts: [] }
      - alertname: TandemKafkaErrors
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, instance: a, operation: read }
            exp_annotations:
              summary: 'Kafka keeps refusing read requests from a.'
              runbook: docs/runbook.md#tandemkafkaerrors

  - name: TandemKafkaThrottled
    interval: 1m
    input_series:
      - series: tandem_log_throttled_seconds_total{instance="a",requests="produce"}
        values: 0x10 30+30x20
      - series: tandem_log_throttled_seconds_total{instance="a",requests="fetch"}
        values: 0+1x31
    alert_rule_test:
      - { alertname: TandemKafkaThrottled, eval_time: 24m, exp_alerts: [] }
      - alertname: TandemKafkaThrottled
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, requests: produce }
            exp_annotations:
              summary: 'A quota of Kafka keeps holding back produce requests from a.'
              runbook: docs/runbook.md#tandemkafkathrottled

  - name: TandemKafkaDamaged
    interval: 1m
    input_series:
      - series: tandem_log_damaged_batches_total{instance="a"}
        values: 0x10 1x70
    alert_rule_test:
      - { alertname: TandemKafkaDamaged, eval_time: 10m, exp_alerts: [] }
      - alertname: TandemKafkaDamaged
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations:
              summary: 'Tandem at a has skipped a damaged batch in Kafka.'
              runbook: docs/runbook.md#tandemkafkadamaged
      - { alertname: TandemKafkaDamaged, eval_time: 75m, exp_alerts: [] }

  - name: TandemTopicReplaced
    interval: 1m
    input_series:
      - series: tandem_log_replaced_topics_total{instance="a"}
        values: 0x10 1x70
    alert_rule_test:
      - { alertname: TandemTopicReplaced, eval_time: 10m, exp_alerts: [] }
      - alertname: TandemTopicReplaced
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations:
              summary: 'A topic that a uses was deleted and created again.'
              runbook: docs/runbook.md#tandemtopicreplaced
      - { alertname: TandemTopicReplaced, eval_time: 75m, exp_alerts: [] }

  - name: TandemAggregatesBehind
    interval: 1m
    input_series:
      - series: tandem_forward_aggregate_lag_seconds{target="store"}
        values: 0 120 0 120x20
    alert_rule_test:
      - { alertname: TandemAggregatesBehind, eval_time: 12m, exp_alerts: [] }
      - alertname: TandemAggregatesBehind
        eval_time: 14m
        exp_alerts:
          - exp_labels: { severity: critical, target: store }
            exp_annotations:
              summary: 'The aggregates of store store are over a minute behind.'
              runbook: docs/runbook.md#tandemaggregatesbehind

  - name: TandemAccessDenied
    interval: 1m
    input_series:
      - series: tandem_http_requests_not_admitted_total{route="/api/v1/write",status="401"}
        values: 0x10 60+60x20
    alert_rule_test:
      - { alertname: TandemAccessDenied, eval_time: 24m, exp_alerts: [] }
      - alertname: TandemAccessDenied
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, route: /api/v1/write, status: '401' }
            exp_annotations:
              summary: 'Requests to /api/v1/write are denied with status 401.'
              runbook: docs/runbook.md#tandemaccessdenied

  - name: TandemRecordsLostToRetention
    interval: 1m
    input_series:
      - series: tandem_forward_lost_to_retention_records_total{instance="a",target="store"}
        values: 0x20 7x10
      - series: tandem_dedup_lost_to_retention_records_total{instance="restarted"}
        values: _x25 7x5
      - series: process_start_time_seconds{instance="restarted"}
        values: _x25 1490x5
      - series: tandem_rollup_lost_to_retention_records_total{instance="long-ago"}
        values: 7x30
      - series: process_start_time_seconds{instance="long-ago"}
        values: -9000x30
    alert_rule_test:
      - { alertname: TandemRecordsLostToRetention, eval_time: 10m, exp_alerts: [] }
      - alertname: TandemRecordsLostToRetention
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, instance: a, target: store }
            exp_annotations:
              summary: 'Retention or damage removed records before a read them.'
              runbook: docs/runbook.md#tandemrecordslosttoretention
          - exp_labels: { severity: critical, instance: restarted }
            exp_annotations:
              summary: 'Retention or damage removed records before restarted read them.'
              runbook: docs/runbook.md#tandemrecordslosttoretention

  - name: TandemLogShortOfSpace
    interval: 1m
    input_series:
      - series: tandem_log_bridgeable_outage_seconds{job="t",instance="a"}
        values: 4200-60x30
      - series: tandem_log_bridgeable_outage_seconds{job="idle",instance="b"}
        values: Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf
    alert_rule_test:
      - { alertname: TandemLogShortOfSpace, eval_time: 24m, exp_alerts: [] }
      - alertname: TandemLogShortOfSpace
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: t }
            exp_annotations:
              summary: 'The log has room for less than an hour of samples that no store takes.'
              runbook: docs/runbook.md#tandemlogshortofspace

  - name: TandemLogDamaged
    interval: 1m
    input_series:
      - series: tandem_log_damaged_ranges{job="t",instance="a"}
        values: 0x10 2x10 0x10
    alert_rule_test:
      - { alertname: TandemLogDamaged, eval_time: 9m, exp_alerts: [] }
      - alertname: TandemLogDamaged
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: critical, job: t }
            exp_annotations:
              summary: 'The log is damaged, and what cannot be read is skipped.'
              runbook: docs/runbook.md#tandemlogdamaged
      - { alertname: TandemLogDamaged, eval_time: 25m, exp_alerts: [] }

  - name: TandemLogUnavailable
    interval: 1m
    input_series:
      - series: tandem_ingest_refused_requests_total{reason="log-full"}
        values: 0x10 60+60x20
      - series: tandem_ingest_refused_requests_total{reason="rate-limited"}
        values: 0x10 60+60x20
    alert_rule_test:
      - { alertname: TandemLogUnavailable, eval_time: 19m, exp_alerts: [] }
      - alertname: TandemLogUnavailable
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, reason: log-full }
            exp_annotations:
              summary: 'Ingest cannot append to the log (log-full).'
              runbook: docs/runbook.md#tandemlogunavailable

  - name: TandemWritesRefused
    interval: 1m
    input_series:
      - series: tandem_ingest_refused_requests_total{reason="log-full"}
        values: 0x10 60+60x20
      - series: tandem_ingest_refused_requests_total{reason="rate-limited"}
        values: 0x10 60+60x20
    alert_rule_test:
      - { alertname: TandemWritesRefused, eval_time: 24m, exp_alerts: [] }
      - alertname: TandemWritesRefused
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, reason: rate-limited }
            exp_annotations:
              summary: 'Ingest refuses write requests (rate-limited).'
              runbook: docs/runbook.md#tandemwritesrefused

  - name: TandemInvalidSamples
    interval: 1m
    input_series:
      - series: tandem_ingest_dropped_samples_total{reason="too-many-labels"}
        values: 0x10 60+60x20
    alert_rule_test:
      - { alertname: TandemInvalidSamples, eval_time: 24m, exp_alerts: [] }
      - alertname: TandemInvalidSamples
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, reason: too-many-labels }
            exp_annotations:
              summary: 'Ingest drops invalid samples (too-many-labels).'
              runbook: docs/runbook.md#tandeminvalidsamples

  - name: TandemDedupStopped
    interval: 1m
    input_series:
      - series: tandem_ingest_samples_total{namespace="a",job="ingest"}
        values: 0+60x30
      - series: tandem_dedup_received_samples_total{namespace="a",job="dedup"}
        values: 0+60x10 stale
      - series: tandem_ingest_samples_total{namespace="b",job="ingest"}
        values: 0+60x30
      - series: tandem_dedup_received_samples_total{namespace="b",job="dedup"}
        values: 0+60x30
    alert_rule_test:
      - { alertname: TandemDedupStopped, eval_time: 14m, exp_alerts: [] }
      - alertname: TandemDedupStopped
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, namespace: a }
            exp_annotations:
              summary: 'Ingest accepts samples, but dedup reads none.'
              runbook: docs/runbook.md#tandemdedupstopped

  - name: TandemDedupPartitionFailing
    interval: 1m
    input_series:
      - series: tandem_dedup_claim_failures_total{job="t"}
        values: 0x10 60+60x20
    alert_rule_test:
      - { alertname: TandemDedupPartitionFailing, eval_time: 19m, exp_alerts: [] }
      - alertname: TandemDedupPartitionFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, job: t }
            exp_annotations:
              summary: 'Dedup keeps failing to process a partition.'
              runbook: docs/runbook.md#tandemdeduppartitionfailing

  - name: TandemDedupLagging
    interval: 1m
    input_series:
      - series: tandem_dedup_lag_seconds{job="t",instance="a"}
        values: 60x10 90x14 stale
      - series: tandem_dedup_lag_seconds{job="t",instance="b"}
        values: 0x25 90x5
    alert_rule_test:
      - { alertname: TandemDedupLagging, eval_time: 19m, exp_alerts: [] }
      - alertname: TandemDedupLagging
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: t }
            exp_annotations:
              summary: 'Dedup is more than a minute behind.'
              runbook: docs/runbook.md#tandemdeduplagging

  - name: TandemSamplesOverLimit
    interval: 1m
    input_series:
      - series: tandem_dedup_discarded_samples_total{user="u",reason="too-many-clusters"}
        values: 0x10 60+60x20
    alert_rule_test:
      - { alertname: TandemSamplesOverLimit, eval_time: 19m, exp_alerts: [] }
      - alertname: TandemSamplesOverLimit
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, user: u, reason: too-many-clusters }
            exp_annotations:
              summary: 'Dedup discards samples of tenant u (too-many-clusters).'
              runbook: docs/runbook.md#tandemsamplesoverlimit

  - name: TandemShardsWaiting
    interval: 1m
    input_series:
      - series: tandem_dedup_waiting_shards{instance="a"}
        values: 0x10 1x20
    alert_rule_test:
      - { alertname: TandemShardsWaiting, eval_time: 14m, exp_alerts: [] }
      - alertname: TandemShardsWaiting
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: 'Shards at a are waiting for an election.'
              runbook: docs/runbook.md#tandemshardswaiting

  - name: TandemDedupSettingsDiffer
    interval: 1m
    input_series:
      - series: tandem_dedup_settings_foreign_partitions{instance="a"}
        values: 0x10 1x20
    alert_rule_test:
      - { alertname: TandemDedupSettingsDiffer, eval_time: 24m, exp_alerts: [] }
      - alertname: TandemDedupSettingsDiffer
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: 'Dedup at a uses settings that differ from its configuration.'
              runbook: docs/runbook.md#tandemdedupsettingsdiffer

  - name: TandemLeaseStoreDown
    interval: 1m
    input_series:
      - series: tandem_dedup_lease_store_up{instance="a"}
        values: 1x10 0x20
    alert_rule_test:
      - { alertname: TandemLeaseStoreDown, eval_time: 14m, exp_alerts: [] }
      - alertname: TandemLeaseStoreDown
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: 'Dedup at a cannot reach the lease store.'
              runbook: docs/runbook.md#tandemleasestoredown

  - name: TandemClusterSilent
    interval: 1m
    input_series:
      - series: tandem_ha_tracker_elected_replica_timestamp_seconds{cluster="eu"}
        values: 0+60x10 600x8 stale
      - series: tandem_dedup_cluster_silent_seconds{cluster="eu"}
        values: _x11 60+60x19
      - series: tandem_ha_tracker_elected_replica_timestamp_seconds{cluster="k8s",exported_cluster="us"}
        values: 0+60x10 600x20
      - series: tandem_ha_tracker_elected_replica_timestamp_seconds{cluster="k8s",exported_cluster="healthy"}
        values: 0+60x30
      - series: tandem_ha_tracker_elected_replica_timestamp_seconds{job="dedup",cluster="k8s",exported_cluster="paged"}
        values: 0+60x10 600x20
      - series: tandem_rollup_silent_cluster_covered{job="rollup",cluster="k8s",exported_cluster="paged"}
        values: 0x12 1x18
      - series: tandem_rollup_silent_cluster_covered{job="rollup",cluster="k8s",exported_cluster="us"}
        values: 0x30
    alert_rule_test:
      - { alertname: TandemClusterSilent, eval_time: 11m, exp_alerts: [] }
      - alertname: TandemClusterSilent
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, cluster: eu }
            exp_annotations:
              summary: 'Cluster eu has no output.'
              runbook: docs/runbook.md#tandemclustersilent
          - exp_labels: { severity: critical, cluster: k8s, exported_cluster: us }
            exp_annotations:
              summary: 'Cluster us has no output.'
              runbook: docs/runbook.md#tandemclustersilent

  - name: TandemGapsInOutput
    interval: 1m
    input_series:
      - series: tandem_audit_last_fault_timestamp_seconds{cluster="eu",instance="a"}
        values: _x10 420x70
    alert_rule_test:
      - { alertname: TandemGapsInOutput, eval_time: 9m, exp_alerts: [] }
      - alertname: TandemGapsInOutput
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, cluster: eu }
            exp_annotations:
              summary: 'The audit found gaps in the output of cluster eu.'
              runbook: docs/runbook.md#tandemgapsinoutput
      - { alertname: TandemGapsInOutput, eval_time: 68m, exp_alerts: [] }

  - name: TandemNoStandby
    interval: 1m
    input_series:
      - series: tandem_ha_tracker_elected_replica_status{cluster="eu",replica="a"}
        values: 1x35
      - series: tandem_dedup_deduped_samples_total{cluster="eu"}
        values: 0+60x10 600x25
      - series: tandem_ha_tracker_elected_replica_status{cluster="never-paired",replica="a"}
        values: _x15 1x20
      - series: tandem_ha_tracker_elected_replica_status{cluster="only-strays",replica="a"}
        values: 1x35
      - series: tandem_dedup_deduped_samples_total{cluster="only-strays"}
        values: 0+4x35
      - series: tandem_dedup_sender_verdict{cluster="only-strays",replica="a",verdict="alone"}
        values: _x15 1x20
      - series: tandem_ha_tracker_elected_replica_status{cluster="region",replica="tandem"}
        values: 1x35
      - series: tandem_dedup_sender_verdict{cluster="region",replica="tandem",verdict="alone"}
        values: 1x35
    alert_rule_test:
      - { alertname: TandemNoStandby, eval_time: 24m, exp_alerts: [] }
      - alertname: TandemNoStandby
        eval_time: 35m
        exp_alerts:
          - exp_labels: { severity: warning, cluster: eu }
            exp_annotations:
              summary: 'Cluster eu has no standby.'
              runbook: docs/runbook.md#tandemnostandby
          - exp_labels: { severity: warning, cluster: never-paired }
            exp_annotations:
              summary: 'Cluster never-paired has no standby.'
              runbook: docs/runbook.md#tandemnostandby
          - exp_labels: { severity: warning, cluster: only-strays }
            exp_annotations:
              summary: 'Cluster only-strays has no standby.'
              runbook: docs/runbook.md#tandemnostandby

  - name: TandemSenderMisconfigured
    interval: 1m
    input_series:
      - series: tandem_dedup_sender_verdict{cluster="eu",replica="a",verdict="alone"}
        values: _x11 1x20
      - series: tandem_dedup_sender_verdict{cluster="us",replica="a",verdict="shared"}
        values: _x11 1x20
      - series: tandem_dedup_sender_verdict{cluster="us",replica="b",verdict="ok"}
        values: 1x30
      - series: tandem_dedup_sender_verdict{cluster="eu",verdict="replica-label-missing"}
        values: _x11 1x20
      - series: tandem_dedup_sender_verdict{cluster="single-agent",verdict="replica-label-missing"}
        values: 1x30
    alert_rule_test:
      - { alertname: TandemSenderMisconfigured, eval_time: 24m, exp_alerts: [] }
      - alertname: TandemSenderMisconfigured
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, cluster: eu, verdict: replica-label-missing }
            exp_annotations:
              summary: 'A sender has the verdict replica-label-missing.'
              runbook: docs/runbook.md#tandemsendermisconfigured
          - exp_labels: { severity: warning, cluster: us, replica: a, verdict: shared }
            exp_annotations:
              summary: 'A sender has the verdict shared.'
              runbook: docs/runbook.md#tandemsendermisconfigured

  - name: TandemFrequentFailovers
    interval: 1m
    input_series:
      - series: tandem_dedup_elections_total{cluster="eu",instance="a",reason="failover"}
        values: 0 1 2 3x27
      - series: tandem_dedup_elections_total{cluster="eu",instance="b",reason="score"}
        values: 0x15 1x15
      - series: tandem_dedup_elections_total{cluster="us",reason="operator"}
        values: 0+1x30
    alert_rule_test:
      - { alertname: TandemFrequentFailovers, eval_time: 10m, exp_alerts: [] }
      - alertname: TandemFrequentFailovers
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: warning, cluster: eu }
            exp_annotations:
              summary: 'Cluster eu keeps changing its replica.'
              runbook: docs/runbook.md#tandemfrequentfailovers

  - name: TandemForwardStopped
    interval: 1m
    input_series:
      - series: tandem_forward_claimed_partitions{job="t",instance="a"}
        values: 8x10 stale
      - series: tandem_forward_claimed_partitions{job="moved",instance="b"}
        values: 8x10 stale
      - series: tandem_forward_claimed_partitions{job="moved",instance="c"}
        values: _x11 8x20
      - series: tandem_forward_claimed_partitions{namespace="renamed",job="old",instance="d"}
        values: 8x10 stale
      - series: tandem_forward_claimed_partitions{namespace="renamed",job="new",instance="e"}
        values: _x11 8x20
    alert_rule_test:
      - { alertname: TandemForwardStopped, eval_time: 14m, exp_alerts: [] }
      - alertname: TandemForwardStopped
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, job: t }
            exp_annotations:
              summary: 'No forward instance holds a partition.'
              runbook: docs/runbook.md#tandemforwardstopped

  - name: TandemTargetLagging
    interval: 1m
    input_series:
      - series: tandem_forward_lag_seconds{target="store",partition="0"}
        values: 300x10 360+60x20
      - series: tandem_forward_lag_seconds{target="store",partition="1"}
        values: 0x30
    alert_rule_test:
      - { alertname: TandemTargetLagging, eval_time: 14m, exp_alerts: [] }
      - alertname: TandemTargetLagging
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, target: store }
            exp_annotations:
              summary: 'Store store is more than five minutes behind.'
              runbook: docs/runbook.md#tandemtargetlagging

  - name: TandemTargetNearRetention
    interval: 1m
    input_series:
      - series: tandem_forward_retention_used_ratio{target="store"}
        values: 0+0.03x30
    alert_rule_test:
      - { alertname: TandemTargetNearRetention, eval_time: 24m, exp_alerts: [] }
      - alertname: TandemTargetNearRetention
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, target: store }
            exp_annotations:
              summary: 'Retention is about to remove samples that store store has not received.'
              runbook: docs/runbook.md#tandemtargetnearretention

  - name: TandemTargetSamplesDropped
    interval: 1m
    input_series:
      - series: tandem_forward_dropped_samples_total{target="store",reason="refused"}
        values: 0x20 1x10
      - series: tandem_forward_dropped_samples_total{target="store",reason="relabeled"}
        values: 0x20 1x10
      - series: tandem_forward_dropped_samples_total{target="store",reason="native-histograms-disabled"}
        values: 0x20 1x10
    alert_rule_test:
      - { alertname: TandemTargetSamplesDropped, eval_time: 10m, exp_alerts: [] }
      - alertname: TandemTargetSamplesDropped
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, target: store, reason: refused }
            exp_annotations:
              summary: 'Samples will not reach store store (refused).'
              runbook: docs/runbook.md#tandemtargetsamplesdropped

  - name: TandemRollupStopped
    interval: 1m
    input_series:
      - series: tandem_rollup_claimed_partitions{job="t",instance="a"}
        values: 8x10 stale
      - series: tandem_rollup_claimed_partitions{job="moved",instance="b"}
        values: 8x10 stale
      - series: tandem_rollup_claimed_partitions{job="moved",instance="c"}
        values: _x11 8x20
      - series: tandem_rollup_claimed_partitions{namespace="renamed",job="old",instance="d"}
        values: 8x10 stale
      - series: tandem_rollup_claimed_partitions{namespace="renamed",job="new",instance="e"}
        values: _x11 8x20
    alert_rule_test:
      - { alertname: TandemRollupStopped, eval_time: 14m, exp_alerts: [] }
      - alertname: TandemRollupStopped
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, job: t }
            exp_annotations:
              summary: 'No rollup instance holds a partition.'
              runbook: docs/runbook.md#tandemrollupstopped

  - name: TandemRollupLagging
    interval: 1m
    input_series:
      - series: tandem_rollup_lag_seconds{job="t",partition="0"}
        values: 120x10 180x20
    alert_rule_test:
      - { alertname: TandemRollupLagging, eval_time: 19m, exp_alerts: [] }
      - alertname: TandemRollupLagging
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: t }
            exp_annotations:
              summary: 'Rollup is more than two minutes behind.'
              runbook: docs/runbook.md#tandemrolluplagging

  - name: TandemRuleAlertsNotSent
    interval: 1m
    input_series:
      - series: tandem_rollup_notifications_failing{job="t",alertmanager="a"}
        values: 0x10 1x20
    alert_rule_test:
      - { alertname: TandemRuleAlertsNotSent, eval_time: 14m, exp_alerts: [] }
      - alertname: TandemRuleAlertsNotSent
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, job: t, alertmanager: a }
            exp_annotations:
              summary: 'Alerts from rules cannot be sent to a.'
              runbook: docs/runbook.md#tandemrulealertsnotsent

  - name: TandemRuleAlertsDropped
    interval: 1m
    input_series:
      - series: tandem_rollup_notifications_dropped_total{job="t",alertmanager="a",reason="refused"}
        values: 0x15 3x15
    alert_rule_test:
      - { alertname: TandemRuleAlertsDropped, eval_time: 14m, exp_alerts: [] }
      - alertname: TandemRuleAlertsDropped
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: t, alertmanager: a, reason: refused }
            exp_annotations:
              summary: 'Alerts from rules have not reached a (refused).'
              runbook: docs/runbook.md#tandemrulealertsdropped

  - name: TandemRuleAlertsMissed
    interval: 1m
    input_series:
      - series: tandem_rollup_alerts_over_in_catch_up_total{job="t"}
        values: 0x15 3x15
    alert_rule_test:
      - { alertname: TandemRuleAlertsMissed, eval_time: 14m, exp_alerts: [] }
      - alertname: TandemRuleAlertsMissed
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: t }
            exp_annotations:
              summary: 'Alerts fired and ended while the rules were behind, and paged nobody.'
              runbook: docs/runbook.md#tandemrulealertsmissed

  - name: TandemRuleAlertsGoNowhere
    interval: 1m
    input_series:
      - series: tandem_rollup_notifications_without_destination{job="t"}
        values: 0x10 1x20
    alert_rule_test:
      - { alertname: TandemRuleAlertsGoNowhere, eval_time: 14m, exp_alerts: [] }
      - alertname: TandemRuleAlertsGoNowhere
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, job: t }
            exp_annotations:
              summary: 'Alerting rules are enabled, but their alerts have nowhere to go.'
              runbook: docs/runbook.md#tandemrulealertsgonowhere

  - name: TandemAlertingRulesBehind
    interval: 1m
    input_series:
      - series: tandem_rollup_alerting_group_behind_seconds{job="t",rule_group="g"}
        values: 300x10 400x20
    alert_rule_test:
      - { alertname: TandemAlertingRulesBehind, eval_time: 14m, exp_alerts: [] }
      - alertname: TandemAlertingRulesBehind
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, job: t }
            exp_annotations:
              summary: 'Alerting rules are more than five minutes behind, so new alerts wait.'
              runbook: docs/runbook.md#tandemalertingrulesbehind

  - name: TandemLongWindowsIncomplete
    interval: 1m
    input_series:
      - series: tandem_rollup_unreadable_records_total{job="t",topic="windows"}
        values: 0x10 1x20
      - series: tandem_rollup_unreadable_records_total{job="t",topic="deduped"}
        values: 0+1x30
    alert_rule_test:
      - { alertname: TandemLongWindowsIncomplete, eval_time: 10m, exp_alerts: [] }
      - alertname: TandemLongWindowsIncomplete
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: t }
            exp_annotations:
              summary: 'Long windows lack samples, because stored records are missing or damaged.'
              runbook: docs/runbook.md#tandemlongwindowsincomplete

  - name: TandemRuleFailures
    interval: 1m
    input_series:
      - series: tandem_rollup_rule_evaluation_failures_total{rule_group="http"}
        values: 0x10 60+60x20
    alert_rule_test:
      - { alertname: TandemRuleFailures, eval_time: 24m, exp_alerts: [] }
      - alertname: TandemRuleFailures
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, rule_group: http }
            exp_annotations:
              summary: 'Group http has failing rules.'
              runbook: docs/runbook.md#tandemrulefailures

  - name: TandemRuleSetBroken
    interval: 1m
    input_series:
      - series: tandem_rollup_rule_set_broken{rule_set="PrometheusRule/shop/web"}
        values: 1x20
    alert_rule_test:
      - { alertname: TandemRuleSetBroken, eval_time: 14m, exp_alerts: [] }
      - alertname: TandemRuleSetBroken
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning, rule_set: PrometheusRule/shop/web }
            exp_annotations:
              summary: 'Changes to the rules of PrometheusRule/shop/web do not apply.'
              runbook: docs/runbook.md#tandemrulesetbroken

  - name: TandemRulesDiffer
    interval: 1m
    input_series:
      - { series: 'tandem_rollup_rules_info{instance="a",hash="1"}', values: 1x30 }
      - { series: 'tandem_rollup_rules_info{instance="b",hash="1"}', values: 1x14 stale }
      - { series: 'tandem_rollup_rules_info{instance="b",hash="2"}', values: _x15 1x15 }
      - { series: 'tandem_rollup_rule_files_info{job="files",instance="a",hash="1"}', values: 1x30 }
      - { series: 'tandem_rollup_rule_files_info{job="files",instance="b",hash="2"}', values: _x15 1x15 }
    alert_rule_test:
      - { alertname: TandemRulesDiffer, eval_time: 24m, exp_alerts: [] }
      - alertname: TandemRulesDiffer
        eval_time: 26m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: 'Rollup instances have different rules or rule files.'
              runbook: docs/runbook.md#tandemrulesdiffer
          - exp_labels: { severity: warning, job: files }
            exp_annotations:
              summary: 'Rollup instances have different rules or rule files.'
              runbook: docs/runbook.md#tandemrulesdiffer

  - name: TandemEvaluationsMissed
    interval: 1m
    input_series:
      - series: tandem_rollup_rule_group_iterations_missed_total{rule_group="http"}
        values: 0x10 60+60x20
    alert_rule_test:
      - { alertname: TandemEvaluationsMissed, eval_time: 24m, exp_alerts: [] }
      - alertname: TandemEvaluationsMissed
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, rule_group: http }
            exp_annotations:
              summary: 'Group http misses evaluations.'
              runbook: docs/runbook.md#tandemevaluationsmissed

  - name: TandemFederationFull
    interval: 1m
    input_series:
      - series: tandem_rollup_federated_refused_selectors_total{instance="a"}
        values: 0x10 60+60x20
    alert_rule_test:
      - { alertname: TandemFederationFull, eval_time: 14m, exp_alerts: [] }
      - alertname: TandemFederationFull
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: 'Scrapes of /federate fail for lack of room at a.'
              runbook: docs/runbook.md#tandemfederationfull

  - name: TandemNotificationsFailing
    interval: 1m
    input_series:
      - series: alertmanager_notifications_failed_total{instance="a",integration="webhook",reason="serverError"}
        values: 0x20 1x10
      - series: alertmanager_notifications_failed_total{instance="a",integration="webhook",reason="contextCanceled"}
        values: 0x10 60+60x20
      - series: alertmanager_notifications_failed_total{instance="alertmanager",integration="email",reason="other"}
        values: 0x10 60+60x20
      - series: tandem_build_info{instance="a"}
        values: 1x30
    alert_rule_test:
      - { alertname: TandemNotificationsFailing, eval_time: 10m, exp_alerts: [] }
      - alertname: TandemNotificationsFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, integration: webhook, reason: serverError }
            exp_annotations:
              summary: 'Notifications by webhook have failed (serverError).'
              runbook: docs/runbook.md#tandemnotificationsfailing

  - name: TandemAlertsReloadFailed
    interval: 1m
    input_series:
      - series: alertmanager_config_last_reload_successful{instance="a"}
        values: 1x10 0x20
      - series: alertmanager_config_last_reload_successful{instance="alertmanager"}
        values: 1x10 0x20
      - series: tandem_build_info{instance="a"}
        values: 1x30
    alert_rule_test:
      - { alertname: TandemAlertsReloadFailed, eval_time: 19m, exp_alerts: [] }
      - alertname: TandemAlertsReloadFailed
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: 'Tandem at a could not reload alertmanager.yml.'
              runbook: docs/runbook.md#tandemalertsreloadfailed

  - name: TandemAlertsConfigsDiffer
    interval: 1m
    input_series:
      - series: tandem_alerts_differing_members{job="t",instance="a"}
        values: 0x10 1x20
      - series: tandem_alerts_differing_members{job="t",instance="b"}
        values: 0x10 1x20
    alert_rule_test:
      - { alertname: TandemAlertsConfigsDiffer, eval_time: 24m, exp_alerts: [] }
      - alertname: TandemAlertsConfigsDiffer
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: t }
            exp_annotations:
              summary: 'Alerts instances have different configurations.'
              runbook: docs/runbook.md#tandemalertsconfigsdiffer

  - name: TandemAlertsLogUnavailable
    interval: 1m
    input_series:
      - series: tandem_alerts_kept_alerts_total{instance="b"}
        values: 0x10 60+60x20
      - series: alertmanager_nflog_query_errors_total{instance="a"}
        values: 0x10 60+60x20
      - series: alertmanager_nflog_query_errors_total{instance="alertmanager"}
        values: 0x10 60+60x20
      - series: tandem_build_info{instance="a"}
        values: 1x30
    alert_rule_test:
      - { alertname: TandemAlertsLogUnavailable, eval_time: 19m, exp_alerts: [] }
      - alertname: TandemAlertsLogUnavailable
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: 'Alerts at a cannot use the log.'
              runbook: docs/runbook.md#tandemalertslogunavailable
          - exp_labels: { severity: warning, instance: b }
            exp_annotations:
              summary: 'Alerts at b cannot use the log.'
              runbook: docs/runbook.md#tandemalertslogunavailable
