/** Builds the objects that register an aggregated API, which Kobe serves on the same host as the API server. */

export const METRICS_GROUP = 'metrics.k8s.io'
export const METRICS_VERSION = 'v1beta1'

type Labels = Readonly<Record<string, string>>

interface LoopbackApi {
  readonly group: string
  readonly version: string
  readonly service: Readonly<Record<'namespace' | 'name', string>>
  readonly port: number
  readonly caBundle: string
}

export function loopbackApi({ group, version, service, port, caBundle }: LoopbackApi, labels: Labels = {}) {
  return {
    service: {
      metadata: { ...service, labels },
      spec: { type: 'ExternalName', externalName: 'localhost', sessionAffinity: 'None' },
    },
    apiService: {
      metadata: { name: `${version}.${group}`, labels },
      spec: {
        group,
        version,
        groupPriorityMinimum: 100,
        versionPriority: 100,
        service: { ...service, port },
        caBundle,
      },
    },
  }
}

/** Returns a ClusterRole that adds read access to the metrics API to the built-in roles `view`, `edit` and `admin`. */
export function metricsReader(labels: Labels = {}) {
  const aggregated = ['view', 'edit', 'admin'].map((role) => [`rbac.authorization.k8s.io/aggregate-to-${role}`, 'true'])
  return {
    metadata: { name: 'kobe:metrics-reader', labels: { ...labels, ...Object.fromEntries(aggregated) } },
    rules: [{ apiGroups: [METRICS_GROUP], resources: ['pods', 'nodes'], verbs: ['get', 'list'] }],
  }
}
