/** Addons, and access to clusters, for the tests and the benchmark of snapshots and forks. */
import { stringify } from 'yaml'
import { type ClosableKubeClient, createKubeClient } from '../../src/kube/client/kube-client.ts'

/** Each addon has `apps` times 13 objects: a namespace, a CRD, a workload and its configuration. */
export const manyAddons = (count: number, apps = 1): { name: string; manifest: string }[] =>
  Array.from({ length: count }, (_, at) => ({
    name: `addon-${at}`,
    manifest: manifestOf(Array.from({ length: apps }, (_, app) => objectsOf(`addon-${at * apps + app}`)).flat()),
  }))

export const manifestOf = (objects: readonly object[]): string => objects.map((one) => stringify(one)).join('---\n')

function objectsOf(namespace: string): object[] {
  const group = `${namespace}.example.com`
  const metadata = { name: 'app', namespace }
  const labels = { app: namespace }
  const schema = { openAPIV3Schema: { type: 'object', properties: { size: { type: 'integer' } } } }
  const rbac = 'rbac.authorization.k8s.io'
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: `widgets.${group}` },
      spec: {
        group,
        scope: 'Namespaced',
        names: { plural: 'widgets', kind: 'Widget' },
        versions: [{ name: 'v1', served: true, storage: true, schema }],
      },
    },
    { apiVersion: `${group}/v1`, kind: 'Widget', metadata, size: 3 },
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
    {
      apiVersion: `${rbac}/v1`,
      kind: 'Role',
      metadata,
      rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['get'] }],
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: 'RoleBinding',
      metadata,
      roleRef: { apiGroup: rbac, kind: 'Role', name: 'app' },
      subjects: [{ kind: 'ServiceAccount', ...metadata }],
    },
    { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { password: 'declared' } },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ port: 80 }] } },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: {
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers: [{ name: 'app', image: 'example.com/app:1' }] } },
      },
    },
    ...['a', 'b', 'c', 'd'].map((name) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name, namespace },
      data: { setting: name.repeat(200) },
    })),
  ]
}

export function connect(kubeconfig: string): ClosableKubeClient & Disposable {
  const client = createKubeClient({ kubeconfig })
  return Object.assign(client, { [Symbol.dispose]: () => client.close() })
}
