import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import type { Pod } from '../../api/builtin/pod.ts'
import { type Clock, systemClock } from '../../kube/clock.ts'
import { checkPod } from './check-isolation.ts'

async function port(state: 'open' | 'closed'): Promise<number> {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  if (state === 'closed') await once(server.close(), 'close')
  else onTestFinished(() => server[Symbol.asyncDispose]())
  return port
}

const pod = (restartCount = 0, ready = 'True') =>
  ({
    metadata: { name: 'pool-ci-1-server-0', uid: 'uid' },
    status: {
      podIP: '127.0.0.1',
      conditions: [{ type: 'Ready', status: ready }],
      containerStatuses: [{ restartCount }],
    },
  }) as unknown as Pod

/** Skips the pause between two looks, which is the only wait that nothing can end early. */
const clock: Clock = {
  ...systemClock,
  after: (ms, signal) => (signal ? systemClock.after(ms, signal) : Promise.resolve()),
}

test.each([
  ['NotEnforced', 'a forbidden port accepts', ['open', 'closed', 'open'], [pod()]],
  ['Enforced', 'only the allowed port accepts', ['open', 'closed', 'closed'], [pod(), pod()]],
  ['Unknown', 'no port accepts', ['closed', 'closed', 'closed'], [pod(), pod()]],
  ['Unknown', 'the pod restarts meanwhile', ['open', 'closed', 'closed'], [pod(), pod(1)]],
  ['Unknown', 'the pod is not Ready', ['open', 'closed', 'closed'], [pod(0, 'False')]],
] as const)('the result is %s if %s', async (state, _when, [allowed, ...forbidden], pods) => {
  const ports = { allowed: await port(allowed), forbidden: await Promise.all(forbidden.map(port)) }
  const reads = [...pods]
  expect(await checkPod(async () => reads.shift()!, ports, clock)).toMatchObject({ state })
})
