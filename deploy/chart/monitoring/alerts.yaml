# A Prometheus rule file, which the chart also renders as a PrometheusRule. The runbooks are in docs/reference/alerts.md.
#
# Only the leader reports the gauges of pools and clusters. The rules drop the labels of the replica and look back two minutes,
# so that a change of leader neither resolves an alert nor restarts its `for`.
groups:
  - name: kobe-operator
    rules:
      - alert: KobeDown
        expr: absent(kobe_leading)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Prometheus reaches no replica of Kobe.
          description: Kobe is down or cannot be scraped. Leased clusters may be unreachable, and no other alert of Kobe can fire.
          runbook_url: docs/reference/alerts.md#kobedown
      - alert: KobeNoLeader
        expr: max by (job, namespace) (kobe_leading) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: No replica of Kobe leads.
          description: Leases are not bound, pools are not refilled, and node operations do not advance.
          runbook_url: docs/reference/alerts.md#kobenoleader
      - alert: KobeReconcileErrors
        expr: |
          sum by (job, namespace, controller) (rate(kobe_reconciliations_total{result="error"}[10m]))
          / sum by (job, namespace, controller) (rate(kobe_reconciliations_total[10m])) > 0.5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A controller of Kobe keeps failing.
          description: '{{ $value | humanizePercentage }} of the passes of the {{ $labels.controller }} controller fail. The log of the leader has the errors.'
          runbook_url: docs/reference/alerts.md#kobereconcileerrors
      - alert: KobeApiErrors
        expr: |
          sum by (job, namespace) (rate(kobe_http_requests_total{route=~"/v1/.*", status=~"5.."}[5m]))
          / sum by (job, namespace) (rate(kobe_http_requests_total{route=~"/v1/.*"}[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Requests to the API of Kobe fail.
          description: '{{ $value | humanizePercentage }} of the requests get a server error.'
          runbook_url: docs/reference/alerts.md#kobeapierrors
      - alert: KobeCertificateExpiring
        expr: min by (job, namespace, certificate) (kobe_certificate_remaining_seconds) < 14 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A certificate of Kobe ends within 14 days.
          description: The certificate `{{ $labels.certificate }}` has {{ $value | humanizeDuration }} left.
          runbook_url: docs/reference/alerts.md#kobecertificateexpiring
      # Kobe needs 8 MiB to start.
      - alert: KobeDiskFull
        expr: min by (job, namespace) (kobe_disk_free_bytes) < 8 * 1024 * 1024
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The disk of Kobe's state is full.
          description: It has {{ $value | humanize1024 }}B left. Leases can be neither made nor released once it has none.
          runbook_url: docs/reference/alerts.md#kobediskfull

  - name: kobe-pools
    rules:
      # The count of failures outlives the demand, so a pool that needs no member is left out.
      - alert: KobePoolCreationFailing
        expr: |
          max by (job, namespace, profile) (max_over_time(kobe_pool_consecutive_failures[2m])) >= 3
          and on (job, namespace, profile) (
            min_over_time(kobe_pool_size{dimension="ready"}[2m]) < ignoring (dimension) max_over_time(kobe_pool_size{dimension="min"}[2m])
            or max_over_time(kobe_queue_depth[2m]) > 0
            or max_over_time(kobe_upgrade_drifted[2m]) > 0
          )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A pool cannot create members.
          description: '{{ $value }} members of pool {{ $labels.profile }} have failed in a row. Run `kobe explain pool {{ $labels.profile }}`.'
          runbook_url: docs/reference/alerts.md#kobepoolcreationfailing
      # The pod changes with each member, so it is not a label of the alert, whose `for` would start again.
      - alert: KobeAddonNotStarted
        expr: max by (job, namespace, profile) (max_over_time(kobe_pool_addon_not_started[2m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: An addon does not start in the new members of a pool.
          description: >-
            {{ range printf "kobe_pool_addon_not_started{namespace='%s',profile='%s'} > 0" $labels.namespace $labels.profile | query -}}
            {{ .Labels.workload }} of addon {{ .Labels.addon }} does not start{{ with .Labels.pod }}: pod {{ . }}{{ end }}: {{ .Labels.reason }}.
            {{ end }}Run `kobe explain pool {{ $labels.profile }}`.
          runbook_url: docs/reference/alerts.md#kobeaddonnotstarted
      # A busy pool can be empty at every scrape, because it replaces each member after a short lease.
      - alert: KobePoolEmpty
        expr: |
          max by (job, namespace, profile) (max_over_time(kobe_pool_size{dimension=~"ready|leased"}[2m])) == 0
          and on (job, namespace, profile) max_over_time(kobe_pool_size{dimension="min"}[2m]) > 0
          unless on (job, namespace, profile) increase(kobe_claims_total{event="bound"}[5m]) > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: A pool that should be warm has no usable member.
          description: Pool {{ $labels.profile }} has no Ready or leased member. Run `kobe explain pool {{ $labels.profile }}`.
          runbook_url: docs/reference/alerts.md#kobepoolempty
      - alert: KobeLeasesWaiting
        expr: |
          max by (job, namespace, profile) (max_over_time(kobe_queue_depth[2m])) > 0
          unless on (job, namespace, profile) increase(kobe_claims_total{event="bound"}[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Leases wait, and none gets a member.
          description: The queue of pool {{ $labels.profile }} holds {{ $value }} and does not move. Run `kobe explain pool {{ $labels.profile }}`.
          runbook_url: docs/reference/alerts.md#kobeleaseswaiting
      - alert: KobeMemberQuarantined
        expr: max by (job, namespace, profile) (max_over_time(kobe_pool_size{dimension="quarantined"}[2m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The cleanup of a member could not be verified.
          description: Pool {{ $labels.profile }} has {{ $value }} in quarantine. Run `kobe quarantine list`.
          runbook_url: docs/reference/alerts.md#kobememberquarantined

  - name: kobe-nodes
    rules:
      # A cluster does not go to Alert while an operation holds it, so the second half finds nodes that are down between batches.
      - alert: KobeClusterUnhealthy
        expr: |
          max by (job, namespace, cluster, managed_cluster) (max_over_time(kobe_cluster_state{state=~"Alert|Error"}[2m])) > 0
          or (
            max by (job, namespace, cluster, managed_cluster) (max_over_time(kobe_cluster_nodes_unavailable[2m])) > 0
            and on (job, namespace, cluster, managed_cluster) max_over_time(kobe_cluster_state{state=~"Updating|Upgrading"}[2m]) > 0
            unless on (job, namespace, cluster, managed_cluster) max_over_time(kobe_node_operation_nodes{step!~"Failed|Skipped"}[2m]) > 0
          )
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A managed cluster is not healthy.
          description: Cluster {{ $labels.managed_cluster }} is unhealthy, and no operation is repairing it. Run `kobe cluster show {{ $labels.managed_cluster }} -o wide`.
          runbook_url: docs/reference/alerts.md#kobeclusterunhealthy
      - alert: KobeRolloutFrozen
        expr: max by (job, namespace, cluster, managed_cluster) (max_over_time(kobe_cluster_auto_frozen[2m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Kobe froze a rollout after a failure.
          description: No rollout advances in cluster {{ $labels.managed_cluster }} until you unfreeze it. Run `kobe node explain {{ $labels.managed_cluster }}`.
          runbook_url: docs/reference/alerts.md#koberolloutfrozen
      - alert: KobeNodeOperationFailed
        expr: sum by (job, namespace, cluster, managed_cluster, type) (increase(kobe_node_operations_ended_total{phase="Failed"}[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: A node operation failed.
          description: An operation of type {{ $labels.type }} failed in cluster {{ $labels.managed_cluster }} within the last hour. Run `kobe node status {{ $labels.managed_cluster }}`.
          runbook_url: docs/reference/alerts.md#kobenodeoperationfailed
      - alert: KobeNodeWorkBlocked
        expr: max by (job, namespace, cluster, managed_cluster) (max_over_time(kobe_cluster_work_blocked[2m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Automatic restarts or updates of nodes are blocked.
          description: Due work in cluster {{ $labels.managed_cluster }} makes no progress. Run `kobe cluster show {{ $labels.managed_cluster }}`.
          runbook_url: docs/reference/alerts.md#kobenodeworkblocked
