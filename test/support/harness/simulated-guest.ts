/** `kobe up` beside a managed cluster of simulated kubelets, whose Nodes the test adds as its machines appear. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { NODES } from '../../../src/api/builtin/node.ts'
import { startSimulatedWorld } from '../../../src/embedded-kubernetes/simulation/world.ts'
import { kubectl, NODE, ROOT, run } from '../run.ts'
import { say } from '../say.ts'
import { EMBEDDED_HOST } from './host-under-test.ts'
import { createTestKobe } from './kobe.ts'
import { FAST } from './simulation/sim.ts'

export type SimulatedGuest = Awaited<ReturnType<typeof startSimulatedGuest>>

/** Its kubeconfig is ./prod.yaml for the CLI. */
export async function startSimulatedGuest(cleanup: AsyncDisposableStack) {
  const server = cleanup.adopt(await EMBEDDED_HOST.start(), (it) => it.stop())
  const client = server.client()
  const world = cleanup.adopt(await startSimulatedWorld({ client, nodes: 0, timings: FAST }), (it) => it.stop())
  const kobe = cleanup.adopt(createTestKobe(), (it) => it.dispose())
  let operator = await kobe.up(['--no-pool'])
  writeFileSync(join(kobe.dir, 'prod.yaml'), server.kubeconfig)
  const onHost = (...args: string[]) => kubectl(kobe.hostKubeconfig, ['-n', 'kobe-system', ...args])
  return {
    client,
    kobe,
    onHost,
    addNode: world.addNode,
    nodes: async () => (await client.list(NODES)).items,
    async cli(line: string) {
      const { code, stdout, stderr } = await run(NODE, [join(ROOT, 'bin/kobe.js'), ...line.split(' ')], {
        cwd: kobe.dir,
        env: kobe.env,
        timeoutMs: 240_000,
      })
      say(`$ kobe ${line}\n${stdout}${stderr}`)
      return { code, output: stdout + stderr }
    },
    /** Drops the canary of the cluster `prod`, merges `spec`, and waits until it is Running. */
    async configure(spec: object = {}): Promise<void> {
      const patch = { spec: { drain: { retryInterval: '1s' }, pace: { canary: 'Off' }, ...spec } }
      await onHost('patch', 'managedcluster/prod', '--type=merge', '-p', JSON.stringify(patch))
      await onHost('wait', 'managedcluster/prod', '--for=jsonpath={.status.state}=Running', '--timeout=55s')
    },
    async killAndRestartOperator(): Promise<void> {
      operator.child.kill('SIGKILL')
      await operator.exited
      operator = await kobe.up(['--no-pool'])
    },
  }
}
