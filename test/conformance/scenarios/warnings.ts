/** Valid objects that draw a `Warning` header. */
import { post, type Scenario } from '../scenario.ts'
import { PODS, pod, SERVICES } from './objects.ts'

type Json = Record<string, unknown>

const DRY = '?dryRun=All'
const main = (fields: Json): Json => ({ containers: [{ name: 'main', image: 'x', ...fields }] })
const files = (...paths: string[]) => ({ name: 'a', items: paths.map((path) => ({ key: 'k', path })) })
const oldKey = { matchExpressions: [{ key: 'beta.kubernetes.io/arch', operator: 'Exists' }] }
const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '100m' } } }

const SPECS: readonly Json[] = [
  main({ resources: { limits: { memory: '128m', 'ephemeral-storage': '1500m' } } }),
  main({ env: ['a', '$(A):b', 'c'].map((value) => ({ name: 'A', value })) }),
  main({
    ports: [
      { containerPort: 80 },
      { containerPort: 80, hostPort: 80 },
      { containerPort: 80, hostPort: 80, hostIP: '127.0.0.1' },
      { containerPort: 81, hostIP: '127.0.0.1' },
    ],
  }),
  { containers: ['a', 'b'].map((name) => ({ name, image: 'x', ports: [{ name: 'http', containerPort: 80 }] })) },
  {
    nodeSelector: { 'beta.kubernetes.io/os': 'linux' },
    topologySpreadConstraints: [
      { maxSkew: 1, topologyKey: 'failure-domain.beta.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule' },
    ],
    affinity: {
      nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [oldKey] } },
      podAntiAffinity: {
        preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, podAffinityTerm: { topologyKey: 'a' } }],
      },
    },
  },
  {
    volumes: [
      { name: 'a', configMap: files('a', 'a/b') },
      { name: 'b', projected: { sources: [{ secret: files('a/b') }, { configMap: files('a') }] } },
      { name: 'd', ephemeral: { volumeClaimTemplate: { spec: claim } } },
      { name: 'c', glusterfs: { endpoints: 'a', path: 'a' } },
    ],
  },
]

const object = (apiVersion: string, kind: string, name: string, spec: Json): Json => ({
  apiVersion,
  kind,
  metadata: { name },
  spec,
})
const labels = { app: 'a' }
const annotations = {
  'scheduler.alpha.kubernetes.io/critical-pod': '',
  'container.apparmor.security.beta.kubernetes.io/main': 'unconfined',
}
const workload = { selector: { matchLabels: labels }, template: { metadata: { labels, annotations }, spec: SPECS[1] } }

export const warningScenarios: readonly Scenario[] = [
  {
    name: 'warnings',
    steps: [
      ...SPECS.map((spec, index) => post(`${PODS}${DRY}`, pod(`pod-${index}`, {}, spec))),
      post(`${PODS}${DRY}`, pod('with.dots')),
      post(`/apis/apps/v1/namespaces/{ns}/deployments${DRY}`, object('apps/v1', 'Deployment', 'with.dots', workload)),
      post(
        `${SERVICES}${DRY}`,
        object('v1', 'Service', 'a', {
          clusterIP: 'None',
          sessionAffinity: 'ClientIP',
          trafficDistribution: 'PreferClose',
        }),
      ),
    ],
  },
]
