/**
 * Finds out whether the host enforces NetworkPolicies. A member's policy lets the operator reach only its API server,
 * so the operator connects to two further ports on which the member's pod listens. One is that of DNS, which no
 * firewall between nodes can block without breaking the guest. That needs no pod, image or right of its own.
 */
import { connect } from 'node:net'
import { PODS, type Pod } from '../../api/builtin/pod.ts'
import { findCondition } from '../../api/v1alpha1/conditions.ts'
import type { IsolationStatus } from '../../api/v1alpha1/pool-status.ts'
import type { Clock } from '../../kube/clock.ts'
import type { HostMember } from '../parts/pods/member.ts'
import { PORTS, settingsOf } from './render/input.ts'

/** How long a forbidden connection must stay unanswered. Linux repeats a lost first packet after one second. */
const SILENCE_MS = 2_000
const API_TIMEOUT_MS = 5_000
/** The pause before a second look, for a network plugin that is still writing a new pod's rules, or a container that restarts. */
const SECOND_LOOK_MS = 5_000

type Answer = 'accepted' | 'refused' | 'silent'

interface Ports {
  readonly allowed: number
  readonly forbidden: readonly number[]
}

export async function checkIsolation({ host, target, clock }: HostMember): Promise<IsolationStatus> {
  await host.start()
  const { proxyPort, metricsPort } = settingsOf(target)
  const readPod = () => host.client.get(PODS, { namespace: host.name, name: `${target.name}-server-0` })
  return await checkPod(readPod, { allowed: proxyPort, forbidden: [PORTS.dns, metricsPort] }, clock)
}

/** @internal */
export async function checkPod(readPod: () => Promise<Pod>, ports: Ports, clock: Clock): Promise<IsolationStatus> {
  const pod = await readPod()
  const { name } = pod.metadata
  const address = pod.status?.podIP
  if (address === undefined || !isReady(pod)) return { state: 'Unknown', message: `pod ${name} is not Ready` }
  let answers = await look(address, ports, clock)
  // Some plugins refuse a forbidden connection, but so does a pod whose program has just ended.
  if (answers?.some((answer) => answer !== 'silent')) {
    await clock.after(SECOND_LOOK_MS)
    answers = await look(address, ports, clock)
  }
  if (answers === undefined)
    return { state: 'Unknown', message: `pod ${name} does not answer at ${address}, port ${ports.allowed}` }
  const open = ports.forbidden[answers.indexOf('accepted')]
  if (open !== undefined)
    return {
      state: 'NotEnforced',
      message: `Kobe has reached port ${open} of pod ${name}, which its NetworkPolicy forbids`,
    }
  const after = await readPod()
  return isReady(after) && runOf(after) === runOf(pod)
    ? { state: 'Enforced' }
    : { state: 'Unknown', message: `pod ${name} has restarted during the check` }
}

const isReady = ({ status }: Pod): boolean => findCondition(status?.conditions, 'Ready')?.status === 'True'

const runOf = ({ metadata, status }: Pod): string =>
  [metadata.uid, ...(status?.containerStatuses ?? []).map(({ restartCount }) => restartCount)].join()

/**
 * Returns how the forbidden ports answer, or undefined if the allowed one does not. The allowed port is tried last and
 * while the others are still open, so that neither a lost pod nor a busy operator looks like a policy.
 */
async function look(address: string, { allowed, forbidden }: Ports, clock: Clock): Promise<Answer[] | undefined> {
  const attempts = forbidden.map((port) => dial(address, port))
  await within(SILENCE_MS, Promise.all(attempts.map(({ ended }) => ended)), clock)
  const control = dial(address, allowed)
  await within(API_TIMEOUT_MS, control.ended, clock)
  for (const { close } of [...attempts, control]) close()
  return control.answer() === 'accepted' ? attempts.map(({ answer }) => answer()) : undefined
}

function dial(host: string, port: number) {
  let answer: Answer = 'silent'
  const socket = connect({ host, port })
  const { promise: ended, resolve } = Promise.withResolvers<void>()
  const end = (how: Answer) => () => {
    if (answer === 'silent') answer = how
    resolve()
  }
  socket.on('connect', end('accepted')).on('error', end('refused'))
  return { ended, answer: () => answer, close: () => socket.destroy() }
}

async function within(ms: number, work: Promise<unknown>, clock: Clock): Promise<void> {
  const stop = new AbortController()
  await Promise.race([work, clock.after(ms, stop.signal)])
  stop.abort()
}
