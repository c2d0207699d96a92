/** The workload controllers against recordings of kube-controller-manager, and the spec fields that those cover. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { PODS } from '../../src/api/builtin/pod.ts'
import type { DraftObject } from '../../src/api/resource.ts'
import { at } from '../../src/embedded-kubernetes/control-plane/builtin/fields.ts'
import { publishedSchema, REF_PREFIX } from '../../src/embedded-kubernetes/control-plane/builtin/schemas.ts'
import { pinnedNode } from '../../src/embedded-kubernetes/workload-controllers/daemon-set/daemon-pod.ts'
import { isActive } from '../../src/embedded-kubernetes/workload-controllers/objects/pods.ts'
import { type Cluster, startOurControllers } from '../conformance/controllers/clusters.ts'
import { differences, RECORDED, readRecordings } from '../conformance/controllers/compare.ts'
import { daemonSet } from '../conformance/controllers/manifests.ts'
import { happen } from '../conformance/controllers/pod-events.ts'
import { type Quiet, quietFor } from '../conformance/controllers/quiet.ts'
import { eventually } from '../support/run.ts'

const recordings = readRecordings()
let ours: Cluster
let quiet: Quiet
beforeAll(async () => {
  ours = await startOurControllers()
  quiet = quietFor(ours.client, 30)
})
afterAll(() => ours?.[Symbol.asyncDispose]())

test.concurrent.each(RECORDED)(
  '$name goes as under kube-controller-manager',
  { timeout: 120_000 },
  async (scenario) => {
    const expected = recordings[scenario.name] ?? []
    expect(expected).toHaveLength(scenario.steps.length + 1)
    expect(await differences(ours.client, scenario, { expected, quiet, patienceMs: 60_000 })).toEqual([])
  },
)

test("a daemon's pod that fails again on its node is replaced only after a backoff", async () => {
  const [namespace, { type, spec }] = ['default', daemonSet()]
  await ours.client.create(type, { metadata: { namespace, name: 'failing' }, spec } as DraftObject)
  const nextPod = () =>
    eventually('the node has a new pod', 60_000, async () =>
      (await ours.client.list(PODS, { namespace })).items.find((pod) => pinnedNode(pod) === 'n1' && isActive(pod)),
    )
  const first = await nextPod()
  const started = Date.now()
  await happen(ours.client, first, 'exit-1')
  await happen(ours.client, await nextPod(), 'exit-1')
  await nextPod()
  expect(Date.now() - started).toBeGreaterThanOrEqual(1000)
})

/** The fields that no recorded scenario sets. */
const NOT_COMPARED: Record<string, { honoured?: string[]; warned?: string[] }> = {
  'apps.v1.StatefulSet': { warned: ['updateStrategy.rollingUpdate.maxUnavailable'] },
  // The API server reads it when it decides an eviction.
  'policy.v1.PodDisruptionBudget': { honoured: ['unhealthyPodEvictionPolicy'] },
  'apps.v1.Deployment': {},
  'apps.v1.DaemonSet': {},
  'apps.v1.ReplicaSet': {},
  'core.v1.ReplicationController': {},
  'batch.v1.Job': {},
  'batch.v1.CronJob': {},
}

const TAKEN_WHOLE = /TemplateSpec$|PersistentVolumeClaim$|apimachinery/

function fieldsOf(type: string): string[] {
  return Object.entries(publishedSchema(type)?.properties ?? {}).flatMap(([name, schema]) => {
    const inner = JSON.stringify(schema).split(REF_PREFIX)[1]?.split('"')[0]
    return inner === undefined || TAKEN_WHOLE.test(inner) ? name : fieldsOf(inner).map((field) => `${name}.${field}`)
  })
}

const isSetIn = (specs: unknown[], path: string): boolean =>
  path.split('.').reduce((values, name) => values.flatMap((value) => at(value, name) ?? []), specs).length > 0

test.each(Object.entries(NOT_COMPARED))(
  'every spec field of %s is honoured or warned of',
  (name, { honoured = [], warned = [] }) => {
    const specs = RECORDED.flatMap(({ manifests, steps }) =>
      manifests
        .filter(({ type }) => name.endsWith(`.${type.kind}`))
        .flatMap((one) => [one.spec, ...(one === manifests.at(-1) ? steps.map((step) => at(step, 'patch.spec')) : [])]),
    )
    const fields = fieldsOf(`io.k8s.api.${name}Spec`)
    expect(fields).not.toEqual([])
    expect(fields.filter((field) => !isSetIn(specs, field)).sort()).toEqual([...honoured, ...warned].sort())
  },
)
