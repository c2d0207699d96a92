/** Decides whether Kobe enforces the cluster's NetworkPolicies, and tells the job if nothing does. */

import type { NetworkPolicy } from '../../../../api/builtin/networking.ts'
import type { IsolatedPod } from '../../../../api/node-api.ts'
import { UNENFORCED_POLICY } from '../../../../api/simulation-report.ts'
import { errorMessage } from '../../../../base/error-message.ts'
import type { ManagerDeps } from '../../../../embedded-kubernetes/workload-controllers/engine/deps.ts'
import type { Informer } from '../../../../kube/cache/informer.ts'
import type { Cluster, Machine } from '../cluster.ts'
import type { Worker } from '../workers/worker.ts'
import { Enforcer } from './enforcer.ts'
import { proveBlocking } from './packet-filter.ts'
import { type SandboxListener, servePlugin } from './pod-server.ts'
import { PolicyEngines } from './warning.ts'

/** What a client is told when it writes a NetworkPolicy, and what the job is told at its end. */
type Gap = typeof UNENFORCED_POLICY

const NO_LISTENER: SandboxListener = { add: async () => undefined, remove: () => undefined }

const unenforced = (why: string): Gap => ({
  warning: `${UNENFORCED_POLICY.warning}; ${why}`,
  finding: `${UNENFORCED_POLICY.finding}; ${why}`,
})

function refused(cause: string): Gap {
  const text = `a node has refused the rules for NetworkPolicies, so they were not all enforced: ${cause}`
  return { warning: text, finding: text }
}

interface Trial {
  /** Why Kobe cannot enforce policies. It is absent once Kobe has seen the kernel block a packet. */
  readonly gap?: Gap
  readonly notesFlows?: boolean
}

async function tryKernel({ record }: Cluster): Promise<Trial> {
  if (record.node?.ignoresPolicies) return { gap: unenforced("Kobe's enforcement is turned off") }
  try {
    return await proveBlocking()
  } catch (error) {
    const needs = 'it needs the table mangle of iptables, and the matches conntrack, addrtype and comment'
    return { gap: unenforced(`the engine's kernel failed Kobe's test (${errorMessage(error)}); ${needs}`) }
  }
}

export class NetworkPolicies {
  readonly #cluster: Cluster
  readonly #workers: ReadonlyMap<string, Worker>
  readonly #engines = new PolicyEngines()
  /** The test of the kernel begins at once, so that it runs while the control plane starts. */
  readonly #trial: Promise<Trial>
  #gap: Gap | undefined = UNENFORCED_POLICY
  #enforcer: Enforcer | undefined

  constructor(cluster: Cluster, workers: ReadonlyMap<string, Worker>) {
    this.#cluster = cluster
    this.#workers = workers
    this.#trial = tryKernel(cluster)
  }

  /** Starts enforcing if that is possible. No pod gets a network before this has resolved. */
  async start(deps: ManagerDeps, policies: Informer<NetworkPolicy>, signal: AbortSignal): Promise<void> {
    const cluster = this.#cluster
    this.#engines.follow(deps)
    const { gap, notesFlows = false } = await this.#trial
    this.#gap = gap
    if (this.#gap === undefined) {
      const bootOf = ({ index, name }: Machine): string | undefined =>
        index === 0 ? name : this.#workers.get(name)?.bootId
      const onRefusal = (cause: string): void => {
        deps.log.error({ err: cause }, 'cannot write the rules for NetworkPolicies')
        this.#gap = refused(cause)
      }
      this.#enforcer = new Enforcer({ cluster, deps, policies, bootOf, onRefusal, notesFlows })
      await this.#enforcer.start(signal)
    }
    await servePlugin(cluster, this.#enforcer ?? NO_LISTENER)
  }

  /** Returns the warning for a client that writes a NetworkPolicy, or undefined while something enforces it. */
  warning(): string | undefined {
    return this.#engines.isRunning ? undefined : this.#gap?.warning
  }

  /**
   * Returns what the job is told about its policies at its end, or undefined if they were enforced. A policy may be
   * written before the job installs its own engine, so only the end shows that nothing has enforced it.
   */
  finding(): string | undefined {
    return this.#engines.first === undefined ? this.#gap?.finding : undefined
  }

  /** Names the pod on which Kobe relies in place of its own rules. A monitoring agent can look like an engine, and enforces nothing. */
  assumption(): string | undefined {
    const { first } = this.#engines
    return (
      this.#gap && first && `Kobe has not enforced the NetworkPolicies, and assumes that the pod ${first} has done so`
    )
  }

  async isolatedPods(): Promise<IsolatedPod[]> {
    return (await this.#enforcer?.isolatedPods()) ?? []
  }
}
