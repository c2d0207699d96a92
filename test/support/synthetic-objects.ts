/** Pods and nodes of about the size that a production cluster serves, generated from an index. */
import { createHash } from 'node:crypto'

const TIME = '2020-01-01T00:00:00Z'
const REPLICAS = 10

const digest = (text: string): string => createHash('sha256').update(text).digest('hex')
const times = <T>(count: number, make: (index: number) => T): T[] =>
  Array.from({ length: count }, (_, index) => make(index))
const condition = (type: string, status = 'True') => ({ type, status, lastTransitionTime: TIME })

const MANAGED_FIELDS = times(2, (index) => ({
  manager: `manager-${index}`,
  operation: 'Update',
  time: TIME,
  fieldsV1: Object.fromEntries(times(30, (field) => [`f:field${field}`, { '.': {}, 'f:name': {}, 'f:value': {} }])),
}))
const ENV = times(12, (index) => ({
  name: `SETTING_NUMBER_${index}`,
  value: `https://service-${index}.example.com/path`,
}))
const IMAGES = times(40, (index) => ({
  names: [`example.com/team/image@sha256:${digest(`${index}`)}`, `example.com/team/image:${index}`],
  sizeBytes: 100_000_000,
}))

/** Every ten consecutive pods are replicas of one workload. */
export function syntheticPod(index: number, nodeName: string, claimName: string | undefined) {
  const workload = Math.floor(index / REPLICAS)
  const app = `application-${workload}`
  const hash = digest(app)
  const id = digest(`pod-${index}`)
  const image = `example.com/team/${app}@sha256:${hash}`
  const resources = {
    requests: { cpu: `${10 + (workload % 90)}m`, memory: `${64 + (workload % 200)}Mi` },
    limits: { memory: '1Gi' },
  }
  return {
    metadata: {
      name: `${app}-${hash.slice(0, 10)}-${index}`,
      namespace: `namespace-${workload % 500}`,
      uid: id.slice(0, 36),
      resourceVersion: '1',
      creationTimestamp: TIME,
      labels: {
        'app.kubernetes.io/name': app,
        'app.kubernetes.io/instance': app,
        'pod-template-hash': hash.slice(0, 10),
      },
      annotations: { 'checksum/config': hash, 'example.com/sandbox': id },
      ownerReferences: [
        { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: app, uid: hash.slice(0, 36), controller: true },
      ],
      managedFields: MANAGED_FIELDS,
    },
    spec: {
      nodeName,
      terminationGracePeriodSeconds: 30,
      containers: ['main', 'sidecar'].map((name) => ({ name, image, env: ENV, resources })),
      tolerations: ['not-ready', 'unreachable'].map((key) => ({
        key: `node.kubernetes.io/${key}`,
        operator: 'Exists',
        effect: 'NoExecute',
        tolerationSeconds: 300,
      })),
      volumes: [
        {
          name: `kube-api-access-${id.slice(0, 5)}`,
          projected: { sources: [{ serviceAccountToken: { path: 'token' } }] },
        },
        claimName === undefined
          ? { name: 'tmp', emptyDir: {} }
          : { name: 'data', persistentVolumeClaim: { claimName } },
      ],
    },
    status: {
      phase: 'Running',
      conditions: ['Initialized', 'Ready', 'ContainersReady', 'PodScheduled'].map((type) => condition(type)),
      containerStatuses: ['main', 'sidecar'].map((name) => ({
        name,
        image,
        imageID: image,
        containerID: `containerd://${id}`,
        ready: true,
        state: { running: { startedAt: TIME } },
      })),
    },
  }
}

export function syntheticNode(name: string) {
  const capacity = { cpu: '16', memory: '64Gi', pods: '110' }
  const labels = Object.fromEntries(times(12, (index) => [`example.com/label-${index}`, `value-of-label-${index}`]))
  return {
    metadata: {
      name,
      uid: digest(name).slice(0, 36),
      resourceVersion: '1',
      creationTimestamp: TIME,
      labels,
      managedFields: MANAGED_FIELDS,
    },
    spec: { providerID: `simulated:///${name}` },
    status: {
      capacity,
      allocatable: capacity,
      images: IMAGES,
      conditions: [
        condition('Ready'),
        ...['MemoryPressure', 'DiskPressure', 'PIDPressure'].map((type) => condition(type, 'False')),
      ],
      nodeInfo: { bootID: 'first-boot', machineID: digest(name), kubeletVersion: 'v1.34.0' },
    },
  }
}
