# "npm run generate" copies this file from deploy/prometheus/tandem.rules.yml.
# Alerts about Tandem itself. docs/runbook.md has an entry for each.
#
# No rule names a job. Aggregations keep `cluster` and `namespace`, so that installations stay apart. If the scrape
# target has a `cluster` label, the name of an HA pair is in `exported_cluster`.
groups:
  - name: tandem-processes
    rules:
      - alert: TandemInstanceDown
        expr: up == 0 and on (job, instance) last_over_time(tandem_build_info[1d])
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'Tandem at {{ $labels.instance }} cannot be scraped.'
          runbook: docs/runbook.md#tandeminstancedown

      - alert: TandemReloadFailed
        expr: tandem_config_last_reload_successful == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Tandem at {{ $labels.instance }} could not reload its configuration.'
          runbook: docs/runbook.md#tandemreloadfailed

      - alert: TandemTaskFailing
        expr: tandem_task_failing > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The task "{{ $labels.task }}" keeps failing at {{ $labels.instance }}.'
          runbook: docs/runbook.md#tandemtaskfailing

      - alert: TandemOverMemoryBudget
        expr: |
          max by (cluster, namespace, job, kind, name, tenant, exported_cluster, label) (tandem_memory_over_budget) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: >-
            The {{ $labels.kind }} {{ $labels.name }} has no memory for cluster "{{ or $labels.exported_cluster
            $labels.cluster }}"{{ with $labels.label }}, where the label "{{ . }}" has grown{{ end }}.
          runbook: docs/runbook.md#tandemovermemorybudget

      - alert: TandemTopicsMisconfigured
        expr: max by (cluster, namespace, job) (tandem_log_harmful_topic_settings) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Kafka’s topics have settings that refuse records, or remove them earlier than configured.'
          runbook: docs/runbook.md#tandemtopicsmisconfigured

      - alert: TandemKafkaErrors
        expr: rate(tandem_log_lasting_errors_total[5m]) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: 'Kafka keeps refusing {{ $labels.operation }} requests from {{ $labels.instance }}.'
          runbook: docs/runbook.md#tandemkafkaerrors

      - alert: TandemKafkaThrottled
        expr: rate(tandem_log_throttled_seconds_total[5m]) > 0.1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'A quota of Kafka keeps holding back {{ $labels.requests }} requests from {{ $labels.instance }}.'
          runbook: docs/runbook.md#tandemkafkathrottled

      - alert: TandemKafkaDamaged
        expr: increase(tandem_log_damaged_batches_total[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: 'Tandem at {{ $labels.instance }} has skipped a damaged batch in Kafka.'
          runbook: docs/runbook.md#tandemkafkadamaged

      - alert: TandemTopicReplaced
        expr: increase(tandem_log_replaced_topics_total[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: 'A topic that {{ $labels.instance }} uses was deleted and created again.'
          runbook: docs/runbook.md#tandemtopicreplaced

      - alert: TandemAggregatesBehind
        expr: tandem_forward_aggregate_lag_seconds > 60
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: 'The aggregates of store {{ $labels.target }} are over a minute behind.'
          runbook: docs/runbook.md#tandemaggregatesbehind

      - alert: TandemAccessDenied
        expr: sum by (cluster, namespace, job, route, status) (rate(tandem_http_requests_not_admitted_total[5m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Requests to {{ $labels.route }} are denied with status {{ $labels.status }}.'
          runbook: docs/runbook.md#tandemaccessdenied

      # A process usually finds the loss as it starts, before its first scrape, where increase() cannot see it.
      - alert: TandemRecordsLostToRetention
        expr: |
          increase(tandem_dedup_lost_to_retention_records_total[15m]) > 0
          or increase(tandem_rollup_lost_to_retention_records_total[15m]) > 0
          or increase(tandem_forward_lost_to_retention_records_total[15m]) > 0
          or (
            tandem_dedup_lost_to_retention_records_total > 0
            or tandem_rollup_lost_to_retention_records_total > 0
            or tandem_forward_lost_to_retention_records_total > 0
          ) and on (job, instance) time() - process_start_time_seconds < 900
        labels: { severity: critical }
        annotations:
          summary: 'Retention or damage removed records before {{ $labels.instance }} read them.'
          runbook: docs/runbook.md#tandemrecordslosttoretention

      - alert: TandemLogShortOfSpace
        expr: max by (cluster, namespace, job) (tandem_log_bridgeable_outage_seconds) < 3600
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The log has room for less than an hour of samples that no store takes.'
          runbook: docs/runbook.md#tandemlogshortofspace

      - alert: TandemLogDamaged
        expr: max by (cluster, namespace, job) (tandem_log_damaged_ranges) > 0
        labels: { severity: critical }
        annotations:
          summary: 'The log is damaged, and what cannot be read is skipped.'
          runbook: docs/runbook.md#tandemlogdamaged

  - name: tandem-ingest
    rules:
      - alert: TandemLogUnavailable
        expr: |
          sum by (cluster, namespace, job, reason) (rate(tandem_ingest_refused_requests_total{reason=~"log-.+"}[5m])) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: 'Ingest cannot append to the log ({{ $labels.reason }}).'
          runbook: docs/runbook.md#tandemlogunavailable

      - alert: TandemWritesRefused
        expr: |
          sum by (cluster, namespace, job, reason) (rate(tandem_ingest_refused_requests_total{reason!~"log-.+"}[5m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Ingest refuses write requests ({{ $labels.reason }}).'
          runbook: docs/runbook.md#tandemwritesrefused

      - alert: TandemInvalidSamples
        expr: sum by (cluster, namespace, job, reason) (rate(tandem_ingest_dropped_samples_total[5m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Ingest drops invalid samples ({{ $labels.reason }}).'
          runbook: docs/runbook.md#tandeminvalidsamples

  - name: tandem-dedup
    rules:
      - alert: TandemDedupStopped
        expr: |
          sum by (cluster, namespace) (rate(tandem_ingest_samples_total[5m])) > 0
          unless sum by (cluster, namespace) (rate(tandem_dedup_received_samples_total[5m])) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'Ingest accepts samples, but dedup reads none.'
          runbook: docs/runbook.md#tandemdedupstopped

      - alert: TandemDedupPartitionFailing
        expr: sum by (cluster, namespace, job) (rate(tandem_dedup_claim_failures_total[5m])) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: 'Dedup keeps failing to process a partition.'
          runbook: docs/runbook.md#tandemdeduppartitionfailing

      - alert: TandemDedupLagging
        expr: max by (cluster, namespace, job) (tandem_dedup_lag_seconds) > 60
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Dedup is more than a minute behind.'
          runbook: docs/runbook.md#tandemdeduplagging

      - alert: TandemSamplesOverLimit
        expr: sum by (cluster, namespace, job, user, reason) (rate(tandem_dedup_discarded_samples_total[5m])) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: 'Dedup discards samples of tenant {{ $labels.user }} ({{ $labels.reason }}).'
          runbook: docs/runbook.md#tandemsamplesoverlimit

      - alert: TandemShardsWaiting
        expr: tandem_dedup_waiting_shards > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Shards at {{ $labels.instance }} are waiting for an election.'
          runbook: docs/runbook.md#tandemshardswaiting

      - alert: TandemDedupSettingsDiffer
        expr: tandem_dedup_settings_foreign_partitions > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Dedup at {{ $labels.instance }} uses settings that differ from its configuration.'
          runbook: docs/runbook.md#tandemdedupsettingsdiffer

      - alert: TandemLeaseStoreDown
        expr: tandem_dedup_lease_store_up == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Dedup at {{ $labels.instance }} cannot reach the lease store.'
          runbook: docs/runbook.md#tandemleasestoredown

  - name: tandem-pairs
    rules:
      # Where Tandem evaluates alerting rules, its built-in alert of this name pages instead.
      - alert: TandemClusterSilent
        expr: |
          (
            time() - max by (cluster, namespace, job, user, exported_cluster) (
              tandem_ha_tracker_elected_replica_timestamp_seconds
            ) > 180
            or max by (cluster, namespace, job, user, exported_cluster) (tandem_dedup_cluster_silent_seconds) > 180
          )
          unless on (cluster, namespace, user, exported_cluster) tandem_rollup_silent_cluster_covered > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'Cluster {{ or $labels.exported_cluster $labels.cluster }} has no output.'
          runbook: docs/runbook.md#tandemclustersilent

      - alert: TandemGapsInOutput
        expr: |
          time() - max by (cluster, namespace, job, user, exported_cluster) (
            tandem_audit_last_fault_timestamp_seconds
          ) < 3600
        labels: { severity: warning }
        annotations:
          summary: 'The audit found gaps in the output of cluster {{ or $labels.exported_cluster $labels.cluster }}.'
          runbook: docs/runbook.md#tandemgapsinoutput

      # The replica "tandem" is the Tandem of a region, which has no standby.
      - alert: TandemNoStandby
        expr: |
          group by (cluster, namespace, job, user, exported_cluster) (
            tandem_ha_tracker_elected_replica_status{replica!="tandem"}
          )
          unless sum by (cluster, namespace, job, user, exported_cluster) (rate(tandem_dedup_deduped_samples_total[5m])) > 0
          or group by (cluster, namespace, job, user, exported_cluster) (
            tandem_dedup_sender_verdict{verdict="alone",replica!="tandem"}
          )
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Cluster {{ or $labels.exported_cluster $labels.cluster }} has no standby.'
          runbook: docs/runbook.md#tandemnostandby

      - alert: TandemSenderMisconfigured
        expr: |
          max by (cluster, namespace, job, user, exported_cluster, replica, verdict) (
            tandem_dedup_sender_verdict{verdict!~"ok|alone|replica-label-missing"}
            or tandem_dedup_sender_verdict{verdict="replica-label-missing"}
              and on (cluster, namespace, job, user, exported_cluster)
              tandem_dedup_sender_verdict{verdict="alone",replica!="tandem"}
          ) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'A sender has the verdict {{ $labels.verdict }}.'
          runbook: docs/runbook.md#tandemsendermisconfigured

      - alert: TandemFrequentFailovers
        expr: |
          round(sum by (cluster, namespace, job, user, exported_cluster) (
            increase(tandem_dedup_elections_total{reason!~"first-seen|operator"}[30m])
          )) > 3
        labels: { severity: warning }
        annotations:
          summary: 'Cluster {{ or $labels.exported_cluster $labels.cluster }} keeps changing its replica.'
          runbook: docs/runbook.md#tandemfrequentfailovers

  - name: tandem-forward
    rules:
      # A job has only been renamed if one that holds partitions began when it ended.
      - alert: TandemForwardStopped
        expr: |
          sum by (cluster, namespace, job) (max_over_time(tandem_forward_claimed_partitions[6h])) > 0
          unless sum by (cluster, namespace, job) (tandem_forward_claimed_partitions) > 0
          unless max by (cluster, namespace, job) (max_over_time(timestamp(tandem_forward_claimed_partitions)[6h:15s]))
            < on (cluster, namespace) group_left () max by (cluster, namespace) (
              min by (cluster, namespace, job) (min_over_time(timestamp(tandem_forward_claimed_partitions)[6h:15s]))
              and sum by (cluster, namespace, job) (tandem_forward_claimed_partitions) > 0
            ) + 300
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'No forward instance holds a partition.'
          runbook: docs/runbook.md#tandemforwardstopped

      - alert: TandemTargetLagging
        expr: max by (cluster, namespace, job, target) (tandem_forward_lag_seconds) > 300
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'Store {{ $labels.target }} is more than five minutes behind.'
          runbook: docs/runbook.md#tandemtargetlagging

      - alert: TandemTargetNearRetention
        expr: max by (cluster, namespace, job, target) (tandem_forward_retention_used_ratio) > 0.75
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Retention is about to remove samples that store {{ $labels.target }} has not received.'
          runbook: docs/runbook.md#tandemtargetnearretention

      - alert: TandemTargetSamplesDropped
        expr: |
          sum by (cluster, namespace, job, target, reason) (
            increase(tandem_forward_dropped_samples_total{reason!~"relabeled|other-tenant|native-histograms-disabled"}[15m])
          ) > 0
        labels: { severity: warning }
        annotations:
          summary: 'Samples will not reach store {{ $labels.target }} ({{ $labels.reason }}).'
          runbook: docs/runbook.md#tandemtargetsamplesdropped

  - name: tandem-rollup
    rules:
      # A job has only been renamed if one that holds partitions began when it ended.
      - alert: TandemRollupStopped
        expr: |
          sum by (cluster, namespace, job) (max_over_time(tandem_rollup_claimed_partitions[6h])) > 0
          unless sum by (cluster, namespace, job) (tandem_rollup_claimed_partitions) > 0
          unless max by (cluster, namespace, job) (max_over_time(timestamp(tandem_rollup_claimed_partitions)[6h:15s]))
            < on (cluster, namespace) group_left () max by (cluster, namespace) (
              min by (cluster, namespace, job) (min_over_time(timestamp(tandem_rollup_claimed_partitions)[6h:15s]))
              and sum by (cluster, namespace, job) (tandem_rollup_claimed_partitions) > 0
            ) + 300
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'No rollup instance holds a partition.'
          runbook: docs/runbook.md#tandemrollupstopped

      - alert: TandemRollupLagging
        expr: max by (cluster, namespace, job) (tandem_rollup_lag_seconds) > 120
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Rollup is more than two minutes behind.'
          runbook: docs/runbook.md#tandemrolluplagging

      - alert: TandemRuleAlertsNotSent
        expr: max by (cluster, namespace, job, alertmanager) (tandem_rollup_notifications_failing) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'Alerts from rules cannot be sent to {{ $labels.alertmanager }}.'
          runbook: docs/runbook.md#tandemrulealertsnotsent

      - alert: TandemRuleAlertsDropped
        expr: |
          sum by (cluster, namespace, job, alertmanager, reason)
            (increase(tandem_rollup_notifications_dropped_total[30m])) > 0
        labels: { severity: warning }
        annotations:
          summary: 'Alerts from rules have not reached {{ $labels.alertmanager }} ({{ $labels.reason }}).'
          runbook: docs/runbook.md#tandemrulealertsdropped

      - alert: TandemRuleAlertsMissed
        expr: sum by (cluster, namespace, job) (increase(tandem_rollup_alerts_over_in_catch_up_total[30m])) > 0
        labels: { severity: warning }
        annotations:
          summary: 'Alerts fired and ended while the rules were behind, and paged nobody.'
          runbook: docs/runbook.md#tandemrulealertsmissed

      - alert: TandemRuleAlertsGoNowhere
        expr: max by (cluster, namespace, job) (tandem_rollup_notifications_without_destination) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'Alerting rules are enabled, but their alerts have nowhere to go.'
          runbook: docs/runbook.md#tandemrulealertsgonowhere

      - alert: TandemAlertingRulesBehind
        expr: max by (cluster, namespace, job) (tandem_rollup_alerting_group_behind_seconds) > 300
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'Alerting rules are more than five minutes behind, so new alerts wait.'
          runbook: docs/runbook.md#tandemalertingrulesbehind

      - alert: TandemLongWindowsIncomplete
        expr: |
          sum by (cluster, namespace, job) (increase(tandem_rollup_unreadable_records_total{topic="windows"}[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: 'Long windows lack samples, because stored records are missing or damaged.'
          runbook: docs/runbook.md#tandemlongwindowsincomplete

      - alert: TandemRuleFailures
        expr: |
          sum by (cluster, namespace, job, rule_group) (rate(tandem_rollup_rule_evaluation_failures_total[10m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Group {{ $labels.rule_group }} has failing rules.'
          runbook: docs/runbook.md#tandemrulefailures

      - alert: TandemRuleSetBroken
        expr: max by (cluster, namespace, job, rule_set) (tandem_rollup_rule_set_broken) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Changes to the rules of {{ $labels.rule_set }} do not apply.'
          runbook: docs/runbook.md#tandemrulesetbroken

      - alert: TandemRulesDiffer
        expr: |
          count by (cluster, namespace, job) (count by (cluster, namespace, job, hash) (tandem_rollup_rules_info)) > 1
          or
          count by (cluster, namespace, job) (count by (cluster, namespace, job, hash) (tandem_rollup_rule_files_info)) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Rollup instances have different rules or rule files.'
          runbook: docs/runbook.md#tandemrulesdiffer

      - alert: TandemEvaluationsMissed
        expr: |
          sum by (cluster, namespace, job, rule_group) (rate(tandem_rollup_rule_group_iterations_missed_total[10m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Group {{ $labels.rule_group }} misses evaluations.'
          runbook: docs/runbook.md#tandemevaluationsmissed

      - alert: TandemFederationFull
        expr: rate(tandem_rollup_federated_refused_selectors_total[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Scrapes of /federate fail for lack of room at {{ $labels.instance }}.'
          runbook: docs/runbook.md#tandemfederationfull

  - name: tandem-alerts
    rules:
      # Matching tandem_build_info leaves out real Alertmanagers, which export the same metrics.
      - alert: TandemNotificationsFailing
        expr: |
          sum by (cluster, namespace, job, integration, reason) (
            increase(alertmanager_notifications_failed_total{reason!="contextCanceled"}[15m])
            and on (job, instance) tandem_build_info
          ) > 0
        labels: { severity: critical }
        annotations:
          summary: 'Notifications by {{ $labels.integration }} have failed ({{ $labels.reason }}).'
          runbook: docs/runbook.md#tandemnotificationsfailing

      - alert: TandemAlertsReloadFailed
        expr: alertmanager_config_last_reload_successful == 0 and on (job, instance) tandem_build_info
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Tandem at {{ $labels.instance }} could not reload alertmanager.yml.'
          runbook: docs/runbook.md#tandemalertsreloadfailed

      - alert: TandemAlertsConfigsDiffer
        expr: max by (cluster, namespace, job) (tandem_alerts_differing_members) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Alerts instances have different configurations.'
          runbook: docs/runbook.md#tandemalertsconfigsdiffer

      - alert: TandemAlertsLogUnavailable
        expr: |
          rate(tandem_alerts_kept_alerts_total[5m]) > 0
          or rate(alertmanager_nflog_query_errors_total[5m]) > 0 and on (job, instance) tandem_build_info
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Alerts at {{ $labels.instance }} cannot use the log.'
          runbook: docs/runbook.md#tandemalertslogunavailable
