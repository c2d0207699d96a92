/** The machines of the bench's cluster, behind a webhook provider. One stops in a second, and boots in three. */
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import type { ResourceType } from '../../../src/api/resource.ts'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import type { KubeClient, ObjectRef } from '../../../src/kube/client/client.ts'
import { sendJson } from '../../../test/support/fakes/scripted-server.ts'
import { syntheticNode, syntheticPod } from '../../../test/support/fixtures/synthetic-objects.ts'
import { type ApiServer, listen } from './servers.ts'

export const ZONE = 'topology.kubernetes.io/zone'

export interface Machine {
  readonly name: string
  readonly zone: string
  readonly daemons: ObjectRef[]
  state: 'Running' | 'Stopping' | 'Stopped' | 'Starting'
  pods: number
  isCordoned: boolean
  isTainted: boolean
}

export const setStatus = (client: KubeClient, type: ResourceType, ref: ObjectRef, status: object): Promise<unknown> =>
  client.patch(type, ref, { type: 'merge', body: { status } }, { subresource: 'status' })

export async function addMachines({ add }: ApiServer, count: number): Promise<Machine[]> {
  const machines: Machine[] = []
  for (let index = 0; index < count; index++) {
    const [name, zone] = [`node-${String(index).padStart(4, '0')}`, `zone-${index % 3}`]
    const { metadata, ...node } = syntheticNode(name)
    const labels = { ...metadata.labels, 'kubernetes.io/hostname': name, [ZONE]: zone }
    await add(NODES, { ...node, metadata: { name, labels, managedFields: metadata.managedFields } })
    machines.push({ name, zone, daemons: [], state: 'Running', pods: 0, isCordoned: false, isTainted: false })
  }
  return machines
}

async function switchPower(client: KubeClient, machine: Machine): Promise<void> {
  const boots = machine.state === 'Stopped'
  machine.state = boots ? 'Starting' : 'Stopping'
  await pause(boots ? 3_000 : 1_000)
  machine.state = boots ? 'Running' : 'Stopped'
  const now = formatTimestamp(Date.now())
  const conditions = [{ type: 'Ready', status: boots ? 'True' : 'Unknown', lastTransitionTime: now }]
  await setStatus(client, NODES, machine, { conditions, nodeInfo: boots ? { bootID: now } : {} })
  const containerStatuses = syntheticPod(0, '', undefined).status.containerStatuses.map((one) => ({
    ...one,
    state: { running: { startedAt: now } },
  }))
  if (boots) for (const daemon of machine.daemons) await setStatus(client, PODS, daemon, { containerStatuses })
}

/** Returns the provider's URL. It does not verify signatures. */
export async function serveProvider(
  cleanup: AsyncDisposableStack,
  client: KubeClient,
  machines: readonly Machine[],
): Promise<string> {
  const view = ({ name, state }: Machine): object => ({ id: name, name, state, settings: {} })
  const provide = ({ action, machineId }: Record<string, string>): object => {
    if (action === 'list') return { machines: machines.map(view) }
    const machine = machines.find(({ name }) => name === machineId)
    if (machine === undefined) return { problems: [] }
    if (['stop Running', 'start Stopped'].includes(`${action} ${machine.state}`))
      switchPower(client, machine).catch(console.error)
    return { machine: view(machine) }
  }
  const server = createServer((request, response) => {
    text(request).then((body) => sendJson(response, 200, provide(JSON.parse(body))), console.error)
  })
  return `http://127.0.0.1:${await listen(cleanup, server)}`
}
