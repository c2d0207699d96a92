/** The built operator as a process, with a pool from which a lease is taken every two seconds. */
import { readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import { withHost } from '../../../src/cli/local-kobe/held-leases.ts'
import { refOf } from '../../../src/kube/client/request-path.ts'
import { stateDirAt } from '../../../src/operator/start/state-dir.ts'
import { createTestKobe, type TestKobe } from '../../../test/support/harness/kobe.ts'
import { NODE, run } from '../../../test/support/run.ts'
import type { Usage } from './probe.ts'

/** The heap that Node.js gives itself under the memory limit that the manual recommends. */
const HEAP_MIB = 512
const COMMAND_MS = 1_200_000

export interface MeasuredOperator extends Pick<TestKobe, 'log' | 'json'> {
  /** Runs a command in a folder that holds these files. @throws if it fails */
  cli(args: readonly string[], files?: Record<string, string>): Promise<void>
  usage(): Promise<Usage>
  setSoak(soakTime: string): Promise<unknown>
  /** How long each lease has taken to be bound. */
  readonly leaseSeconds: number[]
  readonly leaseErrors: string[]
}

export async function startMeasuredOperator(cleanup: AsyncDisposableStack, root: string): Promise<MeasuredOperator> {
  const kobe = cleanup.adopt(createTestKobe({ root }), (it) => it.dispose())
  const probe = import.meta.resolve('./probe.ts')
  kobe.env['NODE_OPTIONS'] = `--max-old-space-size=${HEAP_MIB} --import=${probe} ${process.env['NODE_OPTIONS'] ?? ''}`
  await kobe.up()
  kobe.env['NODE_OPTIONS'] = ''
  const { endpoint, token } = JSON.parse(readFileSync(stateDirAt(kobe.stateDir).clientFile, 'utf8'))
  const call = async (method: string, path: string, body?: object) => {
    const headers = { authorization: `Bearer ${token}`, ...(body && { 'content-type': 'application/json' }) }
    const response = await fetch(`${endpoint}/v1/${path}`, { method, headers, body: JSON.stringify(body) })
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status}: ${await response.text()}`)
    return JSON.parse((await response.text()) || '{}')
  }
  const [{ name: profile }] = await call('GET', 'pools')
  const [leaseSeconds, leaseErrors]: [number[], string[]] = [[], []]
  const leaseOnce = async (): Promise<void> => {
    const before = performance.now()
    const { id } = await call('POST', 'leases', { profile })
    const { phase } = await call('GET', `leases/${id}?wait=60s`)
    leaseSeconds.push((performance.now() - before) / 1_000)
    if (phase !== 'Bound') leaseErrors.push(`${id} is ${phase}`)
    await call('DELETE', `leases/${id}`)
  }
  const stopping = new AbortController()
  const leasing = (async (): Promise<void> => {
    while (!stopping.signal.aborted)
      await Promise.all([leaseOnce().catch((error) => leaseErrors.push(String(error))), pause(2_000)])
  })()
  cleanup.defer(async () => {
    stopping.abort()
    await leasing
  })
  return {
    log: kobe.log,
    json: kobe.json,
    leaseSeconds,
    leaseErrors,
    usage: async () => (await json(connect(join(kobe.dir, 'probe.sock')))) as Usage,
    setSoak: (soakTime) =>
      withHost(stateDirAt(kobe.stateDir), async (client) => {
        for (const cluster of (await client.list(MANAGED_CLUSTERS)).items)
          await client.patch(MANAGED_CLUSTERS, refOf(cluster), {
            type: 'merge',
            body: { spec: { pace: { soakTime } } },
          })
      }),
    async cli(args, files = {}) {
      for (const [name, content] of Object.entries(files)) writeFileSync(join(kobe.dir, name), content)
      const { code, stdout, stderr } = await run(NODE, [join(root, 'bin', 'kobe.js'), ...args], {
        cwd: kobe.dir,
        env: kobe.env,
        timeoutMs: COMMAND_MS,
      })
      if (code !== 0)
        throw new Error(`kobe ${args.slice(0, 3).join(' ')} exited with ${code}:\n${stdout.slice(-4_000)}${stderr}`)
    },
  }
}
