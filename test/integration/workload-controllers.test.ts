/** The workload controllers against recordings of kube-controller-manager, and the spec fields that those cover. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { at } from '../../src/control-plane/builtin/fields.ts'
import { publishedSchema, REF_PREFIX } from '../../src/control-plane/builtin/schemas.ts'
import { type Cluster, startOurControllers } from '../conformance/controllers/clusters.ts'
import { differences, RECORDED, readRecordings } from '../conformance/controllers/compare.ts'
import { type Quiet, quietFor } from '../conformance/controllers/quiet.ts'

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

/** The fields that no recorded scenario sets. */
const NOT_COMPARED: Record<string, { honoured?: string[]; warned?: string[] }> = {
  // The planners' own tests cover what depends on a clock.
  'batch.v1.CronJob': {
    honoured: [
      ...['schedule', 'timeZone', 'suspend', 'startingDeadlineSeconds', 'concurrencyPolicy', 'jobTemplate'],
      ...['successfulJobsHistoryLimit', 'failedJobsHistoryLimit'],
    ],
  },
  'apps.v1.StatefulSet': { warned: ['updateStrategy.rollingUpdate.maxUnavailable'] },
  // The API server reads it when it decides an eviction.
  'policy.v1.PodDisruptionBudget': { honoured: ['unhealthyPodEvictionPolicy'] },
  'apps.v1.Deployment': {},
  'apps.v1.DaemonSet': {},
  'apps.v1.ReplicaSet': {},
  'core.v1.ReplicationController': {},
  'batch.v1.Job': {},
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
