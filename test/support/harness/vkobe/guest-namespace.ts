/** A new namespace in a leased cluster, as its administrator uses it. */
import { randomBytes } from 'node:crypto'
import { expect } from 'vitest'
import { EVENTS } from '../../../../src/api/builtin/core.ts'
import type { KubeObject, ResourceType } from '../../../../src/api/resource.ts'
import { hostName } from '../../../../src/core/sync/names.ts'
import { getIfPresent } from '../../../../src/kube/get-if-present.ts'
import { eventually } from '../../run.ts'
import { STEP_MS, type VkobeLease, type VkobeWorld } from './world.ts'

/** The options of `expect.poll`. */
export const POLL = { timeout: STEP_MS, interval: 250 }

export interface Item {
  readonly apiVersion?: string
  readonly kind: string
  readonly metadata: object
  readonly [field: string]: unknown
}

export const pod = (name: string, spec: object = {}, container: object = {}): Item => ({
  kind: 'Pod',
  metadata: { name, labels: { app: name } },
  spec: {
    terminationGracePeriodSeconds: 1,
    containers: [{ name: 'main', image: 'busybox:1.35', command: ['sleep', '3600'], ...container }],
    ...spec,
  },
})

/** Serves its text on the port named `http`. */
export const webPod = (name: string, text: string, spec: object = {}): Item =>
  pod(name, spec, {
    command: ['sh', '-c', `mkdir -p /www && echo ${text} > /www/index.html && exec httpd -f -p 8080 -h /www`],
    ports: [{ name: 'http', containerPort: 8080 }],
  })

export const service = (name: string, spec: object = {}): Item => ({
  kind: 'Service',
  metadata: { name },
  spec: { selector: { app: name }, ports: [{ name: 'http', port: 80, targetPort: 'http' }], ...spec },
})

export type GuestNamespace = Awaited<ReturnType<typeof createGuestNamespace>>

export async function createGuestNamespace(
  world: VkobeWorld,
  lease: VkobeLease,
  name = `test-${randomBytes(4).toString('hex')}`,
) {
  const kubectl: VkobeLease['kubectl'] = (args, options) => lease.kubectl([`-n=${name}`, ...args], options)
  await kubectl(['create', 'namespace', name])
  await eventually('the namespace has its ServiceAccount', STEP_MS, () => kubectl(['get', 'serviceaccount/default']))
  const hostCopy = <T extends KubeObject>(type: ResourceType<T>, guestName: string) =>
    getIfPresent(world.client, type, { namespace: lease.hostNamespace, name: hostName(name, guestName) })
  const events = async (about: string): Promise<string> => {
    const { items } = await lease.client.list(EVENTS, {
      namespace: name,
      fieldSelector: `involvedObject.name=${about}`,
    })
    return items.map(({ reason, message }) => `${reason}: ${message}`).join('\n')
  }
  return {
    ...{ name, lease, kubectl, hostCopy },
    apply(...items: Item[]): Promise<string> {
      const list = { apiVersion: 'v1', kind: 'List', items: items.map((item) => ({ apiVersion: 'v1', ...item })) }
      return kubectl(['apply', '-f', '-'], { input: JSON.stringify(list) })
    },
    ready: (...pods: string[]) => kubectl(['wait', '--for=condition=Ready', '--timeout=5m', 'pod', ...pods]),
    exec: async (podName: string, ...command: string[]) => (await kubectl(['exec', podName, '--', ...command])).trim(),
    untilHostCopy: <T extends KubeObject>(type: ResourceType<T>, guestName: string): Promise<T> =>
      eventually(`the host has ${type.kind} ${guestName}`, STEP_MS, () => hostCopy(type, guestName)),
    untilEvent: (about: string, text: RegExp) => expect.poll(() => events(about), POLL).toMatch(text),
    remove: () => kubectl(['delete', 'namespace', name, '--wait=false', '--ignore-not-found']),
  }
}
