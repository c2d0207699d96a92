/** What manifests and clients in daily use rely on, for built-in kinds. */
import {
  close,
  del,
  get,
  jsonPatch,
  mergePatch,
  open,
  post,
  put,
  type Scenario,
  type Step,
  strategicPatch,
  WEBSOCKET,
} from '../scenario.ts'
import { CONFIGMAPS, configMap, DEPLOYMENTS, deployment, PODS, pod, SERVICES } from './objects.ts'

const SECRETS = '/api/v1/namespaces/{ns}/secrets'
const CLUSTER_ROLES = '/apis/rbac.authorization.k8s.io/v1/clusterroles'

const named = (name: string, spec: object) => ({ metadata: { name }, spec })
const podWith = (name: string, container: object) =>
  pod(name, {}, { containers: [{ name: 'main', image: 'app:1', ...container }] })
const service = (name: string, spec: object) => named(name, { ports: [{ port: 80 }], ...spec })
const binding = (metadata: object) => ({
  apiVersion: 'v1',
  kind: 'Binding',
  metadata: { name: 'a', ...metadata },
  target: { name: 'n1' },
})
const debug = (container: object) => ({
  spec: { ephemeralContainers: [{ name: 'debugger', image: 'busybox:1', ...container }] },
})
const resized = (resources: object) => ({ spec: { containers: [{ name: 'main', resources }] } })
const ZEROS = { name: 'main', tty: false, env: [{ name: 'LEVEL', value: '' }] }

const STEPS: Readonly<Record<string, readonly Step[]>> = {
  'empty-values': [
    post(SECRETS, { metadata: { name: 'a' }, data: { empty: '', folded: 'eQ=\n=' }, stringData: { text: '' } }),
    mergePatch(`${SECRETS}/a`, { metadata: { labels: { a: 'b' } } }),
    post(PODS, podWith('a', ZEROS)),
    strategicPatch(`${PODS}/a`, { spec: { hostNetwork: false, containers: [ZEROS] } }),
    post(DEPLOYMENTS, deployment('a', { paused: false, minReadySeconds: 0 })),
    put(`${DEPLOYMENTS}/a`, deployment('a')),
  ],
  'watch-websocket': [
    post(CONFIGMAPS, configMap('a'), { save: { rv: 'metadata.resourceVersion' } }),
    open('all', `${CONFIGMAPS}?watch=true&resourceVersion={rv}`, WEBSOCKET),
    post(CONFIGMAPS, configMap('b')),
    mergePatch(`${CONFIGMAPS}/a`, { data: { a: 'b' } }),
    del(`${CONFIGMAPS}/a`),
    close('all', 3),
  ],
  'cluster-scope': [
    post(CLUSTER_ROLES, { metadata: { name: '{ns}', namespace: 'default' } }),
    put(`${CLUSTER_ROLES}/{ns}`, { metadata: { name: '{ns}', namespace: 'other', labels: { a: 'b' } } }),
    mergePatch(`${CLUSTER_ROLES}/{ns}`, { metadata: { namespace: 'default' } }),
    del(`${CLUSTER_ROLES}/{ns}`),
  ],
  'status-writes': [
    post(DEPLOYMENTS, deployment('a')),
    mergePatch(`${DEPLOYMENTS}/a/status`, { metadata: { annotations: { revision: '1' } } }),
    mergePatch(`${DEPLOYMENTS}/a`, { metadata: { annotations: { revision: '2' } } }),
    mergePatch(`${DEPLOYMENTS}/a/status`, { status: { replicas: -1 } }),
    mergePatch(`${DEPLOYMENTS}/a/status`, { status: { replicas: 1, readyReplicas: 2 } }),
  ],
  'service-allocation': [
    get('/api/v1/namespaces/default/services/kubernetes', {
      pick: ({ metadata, spec }) => [
        metadata.labels,
        spec.clusterIP.split('.'),
        spec.ports[0].name,
        spec.ports[0].port,
      ],
    }),
    post(SERVICES, service('a', { type: 'NodePort', clusterIP: '10.96.0.50' }), {
      save: { port: 'spec.ports.0.nodePort' },
    }),
    post(SERVICES, service('b', { clusterIP: '10.96.0.50' })),
    post(SERVICES, '{"metadata":{"name":"b"},"spec":{"type":"NodePort","ports":[{"port":80,"nodePort":{port}}]}}', {
      statusOnly: true,
    }),
    mergePatch(`${SERVICES}/a`, { spec: { type: 'LoadBalancer', externalTrafficPolicy: 'Local' } }),
    mergePatch(`${SERVICES}/a`, { spec: { type: 'NodePort' } }),
    mergePatch(`${SERVICES}/a`, { spec: { type: 'ClusterIP' } }),
    del(`${SERVICES}/a`),
    post(SERVICES, service('b', { clusterIP: '10.96.0.50' })),
  ],
  'invalid-manifests': [
    post(
      CONFIGMAPS,
      configMap('a', {}, { ownerReferences: [{ apiVersion: 'v1', kind: 'Event', name: 'e', uid: '1' }] }),
    ),
    post('/apis/events.k8s.io/v1/namespaces/{ns}/events', {
      metadata: { name: 'a' },
      eventTime: '2020-01-01T00:00:00.000000Z',
      regarding: { namespace: '{ns}' },
      type: 'Normal',
      reason: 'Scaled',
      action: 'Scale',
      reportingInstance: 'one',
    }),
    post(PODS, podWith('a', { env: [{ name: 'A', valueFrom: { fieldRef: { fieldPath: 'metadata.nmae' } } }] })),
    post(PODS, podWith('a', { env: [{ name: 'A', valueFrom: { fieldRef: { fieldPath: 'metadata.labels' } } }] })),
    post(PODS, podWith('a', { env: [{ name: 'A=B' }] })),
    post(PODS, podWith('a', { ports: [80, 81].map((containerPort) => ({ containerPort, hostPort: 8080 })) })),
    post(
      PODS,
      pod(
        'a',
        {},
        { affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 200 }] } } },
      ),
    ),
    ...[{ cidr: '192.0.2.0/33' }, { cidr: '192.0.2.0/24', except: ['198.51.100.0/25'] }].map((ipBlock) =>
      post(
        '/apis/networking.k8s.io/v1/namespaces/{ns}/networkpolicies',
        named('a', { ingress: [{ from: [{ ipBlock }] }] }),
      ),
    ),
    post(PODS, pod('a')),
    post(`${PODS}/a/binding`, { metadata: { name: 'a' }, target: { kind: 'Pod', name: 'b' } }),
  ],
  defaults: [
    ...['x:latest', 'x', 'registry:5000/x:1'].map((image, index) =>
      post(PODS, podWith(`p${index}`, { image: `${image}@sha256:${'a'.repeat(64)}` }), {
        pick: ({ spec }) => spec.containers,
      }),
    ),
    ...[{}, { scaleUp: { selectPolicy: 'Min' }, scaleDown: { stabilizationWindowSeconds: 60 } }].map(
      (behavior, index) =>
        post(
          '/apis/autoscaling/v2/namespaces/{ns}/horizontalpodautoscalers',
          named(`a${index}`, {
            scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'a' },
            maxReplicas: 3,
            behavior,
          }),
          { pick: ({ spec }) => spec },
        ),
    ),
  ],
  'pod-subresources': [
    post(PODS, pod('a', {}, debug({}).spec)),
    post(PODS, podWith('a', { resources: { requests: { cpu: '1' } } })),
    strategicPatch(`${PODS}/a/ephemeralcontainers`, debug({ targetContainerName: 'other' })),
    strategicPatch(`${PODS}/a/ephemeralcontainers`, debug({ name: 'main' })),
    strategicPatch(`${PODS}/a/ephemeralcontainers`, debug({ ports: [{ containerPort: 80 }] })),
    strategicPatch(`${PODS}/a/ephemeralcontainers`, {
      ...debug({ targetContainerName: 'main' }),
      metadata: { labels: { a: 'b' } },
    }),
    jsonPatch(`${PODS}/a/ephemeralcontainers`, [{ op: 'remove', path: '/spec/ephemeralContainers' }]),
    mergePatch(`${PODS}/a`, { metadata: { labels: { a: 'b' } } }),
    strategicPatch(`${PODS}/a/resize`, resized({ requests: { cpu: '2' } })),
    strategicPatch(`${PODS}/a/resize`, resized({ limits: { cpu: '2', memory: '1Gi' } })),
  ],
  'openapi-caching': [
    get('/openapi/v3', { save: { url: 'paths.apis/apps/v1.serverRelativeURL' }, statusOnly: true }),
    get('{url}', { pick: ({ openapi }) => openapi, compareHeaders: ['cache-control'] }),
    get('/openapi/v3/apis/apps/v1', { pick: ({ openapi }) => openapi, compareHeaders: ['cache-control'] }),
    get('/openapi/v3/apis/apps/v1?hash=outdated', { statusOnly: true }),
  ],
  'binding-preconditions': [
    post(PODS, pod('a'), { statusOnly: true, save: { uid: 'metadata.uid' } }),
    post(`${PODS}/a/binding`, binding({ uid: 'another' })),
    post(`${PODS}/a/binding`, binding({ resourceVersion: '1' }), { statusOnly: true }),
    post(`${PODS}/a/binding`, binding({ uid: '{uid}' })),
  ],
}

export const everydayScenarios: readonly Scenario[] = Object.entries(STEPS).map(([name, steps]) => ({
  name,
  steps,
  fromInstalledRelease: true,
}))
