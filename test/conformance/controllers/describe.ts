/** One line for each object, without what differs between two runs: generated names, hashes, UIDs, times and the order of lists. */
import type { Pod } from '../../../src/api/builtin/pod.ts'
import { isDeleting, type KubeObject } from '../../../src/api/resource.ts'
import { isRecord } from '../../../src/base/is-record.ts'
import { at, listAt } from '../../../src/embedded-kubernetes/control-plane/builtin/fields.ts'
import { pinnedNode } from '../../../src/embedded-kubernetes/workload-controllers/daemon-set/daemon-pod.ts'

/** `terminatingReplicas` is newer than the Kubernetes that is compared with. */
const UNSTABLE =
  /^(uid|resourceVersion|namespace|message|last\w+Time|terminatingReplicas)$|trigger-time$|template\.generation$|controller\.kubernetes\.io\/hash/
const ONLY_PRESENCE = /(Time|Revision|-hash|-uid|-generation)$/
/** Which of them a rollout shows depends on the order in which two controllers run. */
const UNDER_WAY = /reason:(NewReplicaSetCreated|FoundNewReplicaSet|ReplicaSetUpdated|DeploymentResumed) status:\w+/

function text(value: unknown): string {
  if (Array.isArray(value)) return value.length === 0 ? '' : `[${value.map(text).sort().join(' ')}]`
  // The name of a CronJob's run has its minute in it, of which the last digit is the same in every year.
  if (!isRecord(value)) return value === '' ? "''" : String(value || '').replace(/^a-\d{7}(?=\d$)/, 'run-')
  const fields = Object.entries(value)
    .filter(([key, field]) => !UNSTABLE.test(key) && text(field) !== '')
    .map(([key, field]) => key.replace(/^.*\//, '') + (ONLY_PRESENCE.test(key) ? '' : `:${text(field)}`))
  return fields.length === 0 ? '' : `{${fields.sort().join(' ')}}`.replace(UNDER_WAY, 'reason:UnderWay')
}

const imageIn = (spec: unknown): unknown => at(listAt(spec, 'containers')[0], 'image')
const fieldsOf = (object: unknown, ...names: string[]) =>
  Object.fromEntries(names.map((name) => [name, at(object, name)]))
const marksOf = ({ metadata: { labels, annotations, ownerReferences } }: KubeObject) => ({
  labels,
  annotations,
  owners: ownerReferences?.map(({ kind }) => kind),
})

const statusOf = (object: KubeObject): object => ({
  ...(at(object, 'status') as object),
  observedGeneration: at(object, 'status.observedGeneration') === object.metadata.generation,
})

const VIEWS: Record<string, (object: KubeObject) => object> = {
  Deployment: (one) => ({
    ...statusOf(one),
    ...marksOf(one),
    // With Recreate, upstream reports progress only if it happens to see some of the old pods go before the others.
    conditions: listAt(one, 'status.conditions').filter(
      (condition) => at(one, 'spec.strategy.type') !== 'Recreate' || at(condition, 'type') !== 'Progressing',
    ),
  }),
  ReplicaSet: (one) => ({
    ...statusOf(one),
    ...marksOf(one),
    ...fieldsOf(one, 'spec.replicas', 'spec.minReadySeconds'),
    image: imageIn(at(one, 'spec.template.spec')),
  }),
  StatefulSet: (one) => ({
    ...statusOf(one),
    isUpdated: at(one, 'status.currentRevision') === at(one, 'status.updateRevision'),
  }),
  ControllerRevision: (one) => ({ revision: at(one, 'revision'), image: imageIn(at(one, 'data.spec.template.spec')) }),
  PersistentVolumeClaim: (one) => ({ name: one.metadata.name, ...marksOf(one) }),
  EndpointSlice: (one) => ({ ...marksOf(one), ...fieldsOf(one, 'addressType', 'endpoints', 'ports') }),
  Endpoints: (one) => ({ labels: one.metadata.labels, subsets: at(one, 'subsets') }),
  CronJob: (one) => ({ active: at(one, 'status.active'), hasSucceeded: !!at(one, 'status.lastSuccessfulTime') }),
  // Upstream clears the start of a suspended Job only from 1.36 on.
  Job: (one) => ({ ...statusOf(one), ...(at(one, 'spec.suspend') === true && { startTime: undefined }) }),
}

export const describeObject = (kind: string, object: KubeObject): string =>
  `${kind} ${text((VIEWS[kind] ?? statusOf)(object))}`

function describeAlone(pod: Pod): string {
  const { metadata, spec, status } = pod
  const name = spec.hostname ?? (metadata.generateName ? '*' : metadata.name)
  const details = { ...marksOf(pod), finalizers: metadata.finalizers, ...fieldsOf(spec, 'subdomain', 'volumes') }
  return `${name} ${imageIn(spec)} ${status?.reason ?? 'new'}${isDeleting(pod) ? ' deleted' : ''} ${text(details)}`
}

/** A DaemonSet takes its nodes in any order, so a node is described by its other pods. */
export function describePod(pod: Pod, all: readonly Pod[]): string {
  const beside = all.filter((other) => other !== pod && pinnedNode(pod) && pinnedNode(other) === pinnedNode(pod))
  return `Pod ${[describeAlone(pod), ...beside.map(describeAlone).sort()].join(' beside ')}`
}
