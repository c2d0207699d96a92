/**
 * Lists the flags that `kube-apiserver --help` shows in the tested versions, except `--help` and `--version`. With this
 * list, a pool can report which of its `serverArgs` it ignores before any member has started.
 * `test/release/containers/server-args.test.ts` compares the list with the real program of each version.
 */

/** The flags that Kobe sets itself. A pool cannot override them, because a member with containers works only with Kobe's values. */
export const RESERVED_FLAGS = [
  'advertise-address',
  'allow-privileged',
  'authorization-mode',
  'bind-address',
  'client-ca-file',
  'etcd-servers',
  'kubelet-certificate-authority',
  'kubelet-client-certificate',
  'kubelet-client-key',
  'kubelet-preferred-address-types',
  'proxy-client-cert-file',
  'proxy-client-key-file',
  'requestheader-client-ca-file',
  'secure-port',
  'service-account-signing-key-file',
  'service-cluster-ip-range',
  'tls-cert-file',
  'tls-private-key-file',
] as const

export type ReservedFlag = (typeof RESERVED_FLAGS)[number]

const IN_ALL_VERSIONS = `
  admission-control admission-control-config-file aggregator-reject-forwarding-redirect allow-metric-labels
  allow-metric-labels-manifest anonymous-auth api-audiences audit-log-batch-buffer-size audit-log-batch-max-size
  audit-log-batch-max-wait audit-log-batch-throttle-burst audit-log-batch-throttle-enable audit-log-batch-throttle-qps
  audit-log-compress audit-log-format audit-log-maxage audit-log-maxbackup audit-log-maxsize audit-log-mode
  audit-log-path audit-log-truncate-enabled audit-log-truncate-max-batch-size audit-log-truncate-max-event-size
  audit-log-version audit-policy-file audit-webhook-batch-buffer-size audit-webhook-batch-max-size
  audit-webhook-batch-max-wait audit-webhook-batch-throttle-burst audit-webhook-batch-throttle-enable
  audit-webhook-batch-throttle-qps audit-webhook-config-file audit-webhook-initial-backoff audit-webhook-mode
  audit-webhook-truncate-enabled audit-webhook-truncate-max-batch-size audit-webhook-truncate-max-event-size
  audit-webhook-version authentication-config authentication-token-webhook-cache-ttl
  authentication-token-webhook-config-file authentication-token-webhook-version authorization-config
  authorization-policy-file authorization-webhook-cache-authorized-ttl authorization-webhook-cache-unauthorized-ttl
  authorization-webhook-config-file authorization-webhook-version cert-dir contention-profiling cors-allowed-origins
  debug-socket-path default-not-ready-toleration-seconds default-unreachable-toleration-seconds
  delete-collection-workers disable-admission-plugins disabled-metrics egress-selector-config-file
  enable-admission-plugins enable-aggregator-routing enable-bootstrap-token-auth enable-garbage-collector
  enable-priority-and-fairness encryption-provider-config encryption-provider-config-automatic-reload
  endpoint-reconciler-type etcd-cafile etcd-certfile etcd-compaction-interval etcd-count-metric-poll-period
  etcd-db-metric-poll-interval etcd-healthcheck-timeout etcd-keyfile etcd-prefix etcd-readycheck-timeout
  etcd-servers-overrides event-ttl external-hostname feature-gates goaway-chance http2-max-streams-per-connection
  kubelet-timeout kubernetes-service-node-port lease-reuse-duration-seconds livez-grace-period log-flush-frequency
  log-json-info-buffer-size log-json-split-stream logging-format max-connection-bytes-per-sec
  max-mutating-requests-inflight max-requests-inflight min-request-timeout oidc-ca-file oidc-client-id
  oidc-groups-claim oidc-groups-prefix oidc-issuer-url oidc-required-claim oidc-signing-algs oidc-username-claim
  oidc-username-prefix peer-advertise-ip peer-advertise-port peer-ca-file permit-address-sharing permit-port-sharing
  profiling request-timeout requestheader-allowed-names requestheader-extra-headers-prefix requestheader-group-headers
  requestheader-username-headers runtime-config service-account-extend-token-expiration service-account-issuer
  service-account-jwks-uri service-account-key-file service-account-lookup service-account-max-token-expiration
  service-node-port-range show-hidden-metrics-for-version shutdown-delay-duration shutdown-send-retry-after
  shutdown-watch-termination-grace-period storage-backend storage-media-type strict-transport-security-directives
  tls-cipher-suites tls-min-version tls-sni-cert-key token-auth-file tracing-config-file v vmodule watch-cache
  watch-cache-sizes`

/** The flags that only some versions have. `since` and `until` are the first and the last minor version with the flag. */
const IN_SOME_VERSIONS: Readonly<Record<string, { readonly since?: number; readonly until?: number }>> = {
  'cloud-provider-gce-l7lb-src-cidrs': { until: 30 },
  'coordinated-leadership-lease-duration': { since: 34 },
  'coordinated-leadership-renew-deadline': { since: 34 },
  'coordinated-leadership-retry-period': { since: 34 },
  'disable-http2-serving': { since: 31 },
  'disable-pod-subresources': { since: 38 },
  'emulated-version': { since: 31 },
  'emulation-forward-compatible': { since: 33 },
  'enable-endpoint-load-metrics': { since: 38 },
  'enable-logs-handler': { since: 33 },
  'log-text-info-buffer-size': { since: 30 },
  'log-text-split-stream': { since: 30 },
  'min-compatibility-version': { since: 35 },
  'requestheader-uid-headers': { since: 32 },
  'runtime-config-emulation-forward-compatible': { since: 33 },
  'service-account-signing-endpoint': { since: 32 },
  'storage-compression-config': { since: 38 },
  'storage-initialization-timeout': { since: 31 },
  'tls-curve-preferences': { since: 36 },
  'watch-cache-max-events': { since: 38 },
}

/**
 * Returns the flags of kube-apiserver in an exact version, such as `v1.34.3`. An untested minor version gets the flags
 * of the nearest tested version.
 */
export function apiServerFlagsOf(version: string): string[] {
  const minor = Number(version.split('.')[1])
  const present = Object.entries(IN_SOME_VERSIONS)
    .filter(([, { since = minor, until = minor }]) => since <= minor && minor <= until)
    .map(([name]) => name)
  return [...RESERVED_FLAGS, ...IN_ALL_VERSIONS.trim().split(/\s+/), ...present]
}
