/**
 * Collects the features that a CI job has used but that have no effect in this cluster, because a test may pass or fail
 * for that reason alone. The findings reach the job's log in the same way as the report of a simulated cluster.
 */

import { AUTOSCALERS } from '../../../api/builtin/apps.ts'
import { findCondition } from '../../../api/builtin/common.ts'
import type { Service } from '../../../api/builtin/core.ts'
import { NETWORK_POLICIES } from '../../../api/builtin/networking.ts'
import type { Pod } from '../../../api/builtin/pod.ts'
import { CSI_DRIVERS } from '../../../api/builtin/storage.ts'
import { untestedNotice } from '../../../api/kubernetes-versions.ts'
import type { KubeObject } from '../../../api/resource.ts'
import {
  BROKEN_REFERENCE,
  type Finding,
  MAX_FINDINGS,
  NO_EFFECT,
  NO_FINDINGS,
  type SimulationReport,
} from '../../../api/simulation-report.ts'
import { fullName } from '../../../base/image-name.ts'
import { labelsMatch } from '../../../base/label-selector.ts'
import type { ManagerDeps } from '../../../embedded-kubernetes/workload-controllers/engine/deps.ts'
import type { Informer } from '../../../kube/cache/informer.ts'
import { createInformer } from '../../../kube/cache/informer.ts'
import { EMBEDDED_VERSION, versionNotice } from '../git-version.ts'
import type { NodeStart } from '../records/node-link.ts'
import { imagesOnNode } from './images.ts'
import type { NetworkPolicies } from './network-policies/network-policies.ts'
import { refusalOfRules } from './programs.ts'

const USE_UPSTREAM =
  "to run Kubernetes' own control plane, pass --kubernetes VERSION (in a pool: backend.embedded.controlPlane: upstream)"

const subjectOf = (kind: string, { metadata: { namespace, name } }: Pick<KubeObject, 'metadata'>): string =>
  `${kind} ${[namespace, name].filter(Boolean).join('/')}`

export class JobReview {
  readonly networkPolicies: NetworkPolicies
  readonly #start: NodeStart
  /** The findings so far. They are recorded as soon as an object is seen, because a test deletes its objects before it ends. */
  readonly #noted = new Map<string, Finding>()
  /** The NetworkPolicies that the job has written. Only its end shows whether they are findings. */
  readonly #policies = new Set<string>()
  readonly #isUpstream: boolean
  /** Whether the job has used a feature that only the upstream Kubernetes control plane implements. */
  #missesUpstream = false
  #caches: ManagerDeps['caches'] | undefined

  constructor(start: NodeStart, networkPolicies: NetworkPolicies) {
    this.#start = start
    this.networkPolicies = networkPolicies
    this.#isUpstream = start.record.node?.upstream !== undefined
  }

  /** Starts watching the cluster for features that have no effect. The manager's caches must already be running. */
  async follow(deps: ManagerDeps, signal: AbortSignal): Promise<void> {
    const { client, caches, log } = deps
    this.#caches = caches
    const policies = createInformer(client, NETWORK_POLICIES, { log })
    const autoscalers = createInformer(client, AUTOSCALERS, { log })
    const drivers = createInformer(client, CSI_DRIVERS, { log })
    policies.on(({ object }) => {
      if (this.#policies.size < MAX_FINDINGS) this.#policies.add(subjectOf('NetworkPolicy', object))
    })
    this.#watch(autoscalers, () => [this.#unlessUpstream('no autoscaler runs here, so no workload was scaled')])
    this.#watch(drivers, ({ spec }) => [
      spec?.attachRequired !== false && this.#unlessUpstream('nothing creates VolumeAttachments here'),
    ])
    this.#watch(caches.pods, (pod) => this.#unsupportedIn(pod))
    await Promise.all([policies, autoscalers, drivers].map((informer) => informer.start(signal)))
    await this.networkPolicies.start(deps, policies, signal)
  }

  noteCrash({ caches, recorder }: ManagerDeps, worker: string, cause: string): void {
    const message = `${worker} has crashed: ${cause}; \`kobe node power start ${worker}\` boots it again`
    const reason = 'WorkerCrashed'
    this.#noted.set(message, { subject: `Node ${worker}`, reason, message })
    const node = caches.nodes.get(undefined, worker)
    if (node) recorder('kobe').record(node, { type: 'Warning', reason, message })
  }

  noteWebSocketInput(pod: string): void {
    this.#missesUpstream = true
    this.#note(
      `Pod ${pod}`,
      'exec over a WebSocket cannot end its input here, so a command that reads to the end hangs; use kubectl',
    )
  }

  async report(isFinal: boolean): Promise<SimulationReport> {
    if (!isFinal || this.#caches === undefined) return { ...NO_FINDINGS, strict: false }
    const pods = this.#caches.pods.list()
    const refusal = refusalOfRules()
    if (refusal !== undefined)
      this.#note('kube-proxy', `the kernel refused the rules for Services, so new ones did not work: ${refusal}`)
    const message = this.networkPolicies.finding()
    const unenforced = message ? [...this.#policies].map((subject) => ({ subject, reason: NO_EFFECT, message })) : []
    return {
      ...NO_FINDINGS,
      strict: false,
      notice:
        [this.#notice(), this.#policies.size > 0 && this.networkPolicies.assumption()].filter(Boolean).join('; ') ||
        undefined,
      passed: [...unenforced, ...this.#noted.values(), ...(await needlessPulls(pods))],
      references: this.#caches.services.list().flatMap((service) => deadEnds(service, pods)),
    }
  }

  #notice(): string | undefined {
    const { version = EMBEDDED_VERSION } = this.#start.record
    if (this.#isUpstream) return untestedNotice(version)
    const pretended = versionNotice(version, 0)
    if (pretended !== undefined) return `${pretended}; ${USE_UPSTREAM}`
    return this.#missesUpstream ? USE_UPSTREAM : undefined
  }

  #unlessUpstream(message: string): string | false {
    this.#missesUpstream = !this.#isUpstream
    return this.#missesUpstream && message
  }

  #watch<T extends KubeObject>(
    informer: Informer<T>,
    judge: (object: T) => readonly (string | false | undefined)[],
  ): void {
    informer.on(({ object }) => {
      for (const message of judge(object)) if (message) this.#note(subjectOf(informer.type.kind, object), message)
    })
  }

  #note(subject: string, message: string): void {
    if (this.#noted.size < MAX_FINDINGS) this.#noted.set(subject + message, { subject, reason: NO_EFFECT, message })
  }

  #unsupportedIn({ spec, status }: Pod): (string | false | undefined)[] {
    const isUnschedulable = findCondition(status?.conditions, 'PodScheduled')?.reason === 'Unschedulable'
    const mayPreempt = (): boolean | undefined =>
      spec.preemptionPolicy !== 'Never' &&
      this.#caches?.pods
        .list()
        .some((other) => other.spec.nodeName && (other.spec.priority ?? 0) < (spec.priority ?? 0))
    const hasCrashedMysql = status?.containerStatuses?.some(
      ({ image, restartCount }) => restartCount && /mysql|percona/.test(image ?? ''),
    )
    return [
      spec.volumes?.some(({ image }) => image) && "this node's containerd has no image volumes",
      spec.hostUsers === false && "this node's containerd has no user namespaces (hostUsers: false)",
      spec.securityContext?.supplementalGroupsPolicy === 'Strict' &&
        "this node's containerd has no supplementalGroupsPolicy: Strict",
      isUnschedulable && mayPreempt() && this.#unlessUpstream('this scheduler does not preempt pods of lower priority'),
      this.#start.hasMysqlProfile &&
        hasCrashedMysql &&
        "the machine's AppArmor profile may have stopped MySQL; run `sudo apparmor_parser -R /etc/apparmor.d/usr.sbin.mysqld`",
    ]
  }
}

function deadEnds(service: Service, pods: readonly Pod[]): Finding[] {
  const { metadata, spec } = service
  const subject = subjectOf('Service', service)
  const selector = Object.entries(spec?.selector ?? {})
    .map((pair) => pair.join('='))
    .join()
  const isSelected = (pod: Pod): boolean =>
    pod.metadata.namespace === metadata.namespace && labelsMatch(spec?.selector, pod.metadata.labels)
  if (!selector || pods.some(isSelected)) return []
  return [
    { subject, reason: BROKEN_REFERENCE, message: `it has no endpoints, because no pod has the labels ${selector}` },
  ]
}

/**
 * Finds pods that fail to pull an image which is already on the node. The kubelet ignores a loaded image under
 * `imagePullPolicy: Always`, which is the default for the tag `latest`.
 */
async function needlessPulls(pods: readonly Pod[]): Promise<Finding[]> {
  const failing = pods.flatMap((pod) => {
    const statuses = [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])]
    return statuses
      .filter(({ state }) => /ImagePull/.test(state?.waiting?.reason ?? ''))
      .map(({ image = '' }) => ({ pod, image }))
  })
  const present = failing.length === 0 ? [] : await imagesOnNode()
  return failing
    .filter(({ image }) => present.includes(fullName(image)))
    .map(({ pod, image }) => ({
      subject: subjectOf('Pod', pod),
      reason: 'PullPolicyAlways',
      message: `${image} is on the node, but imagePullPolicy is Always; set IfNotPresent, or use a tag other than latest`,
    }))
}
