/** `kobe up --demo nodes` with a fast cloud, the real CLI, and every version of its Nodes. */
import { DEPLOYMENTS, STATEFUL_SETS } from '../../../src/api/builtin/apps.ts'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { NODES, type Node } from '../../../src/api/builtin/node.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { createInformer } from '../../../src/kube/cache/informer.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { refOf } from '../../../src/kube/client/request-path.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { NODE, ROOT, run, until } from '../run.ts'
import { say } from '../say.ts'
import { createTestKobe, type TestKobeOptions } from './kobe.ts'

export const DEMO = { name: 'demo', namespace: 'kobe-system' }
export const MACHINES = { ...DEMO, name: 'machines' }
export const PATIENCE_MS = 120_000

export type FastDemo = Awaited<ReturnType<typeof startFastDemo>>

export async function startFastDemo(cleanup: AsyncDisposableStack, options: TestKobeOptions = {}) {
  const kobe = cleanup.adopt(createTestKobe(options), (it) => it.dispose())
  await kobe.up(['--demo', 'nodes', '--no-pool', '--memory'])
  const client = cleanup.adopt(createKubeClient({ kubeconfigPath: kobe.hostKubeconfig }), (it) => it.close())
  const nodes = createInformer(client, NODES)
  const history: { node: Node; at: number }[] = []
  nodes.on(({ object }) => history.push({ node: object, at: Date.now() }))
  await nodes.start(cleanup.adopt(new AbortController(), (it) => it.abort()).signal)
  const merge = (body: object) => ({ type: 'merge', body }) as const
  const demo = {
    kobe,
    client,
    nodes,
    history,
    cluster: () => client.get(MANAGED_CLUSTERS, DEMO),
    node: (name: string) => client.get(NODES, { name }),
    patchNode: (name: string, body: object) => client.patch(NODES, { name }, merge(body)),
    patchSpec: (spec: object) => client.patch(MANAGED_CLUSTERS, DEMO, merge({ spec })),
    script: (annotations: object) => client.patch(CONFIG_MAPS, MACHINES, merge({ metadata: { annotations } })),
    async cli(line: string) {
      const options = { cwd: kobe.dir, env: kobe.env, timeoutMs: PATIENCE_MS }
      const { code, stdout, stderr } = await run(NODE, [`${ROOT}/bin/kobe.js`, ...line.split(' ')], options)
      say(`$ kobe ${line}\n${stdout}${stderr}`)
      return { code, output: stdout + stderr }
    },
    /** Runs an operation to its end, and returns the exit code with the operation's last message. */
    async operate(line: string) {
      const { code, output } = await demo.cli(line)
      const name = /Rollout (\S+) is/.exec(output)![1]!
      await demo.idle()
      return { code, output, message: (await client.get(NODE_OPERATIONS, { ...DEMO, name })).status?.message }
    },
    idle: () =>
      until('the demo is Running and idle', async () => {
        const { status } = await demo.cluster()
        return status?.state === 'Running' && status.operation === undefined
      }),
  }
  const { stopTime, startTime, createTime } = CLOUD_ANNOTATIONS
  await demo.script({ [stopTime]: '50ms', [startTime]: '50ms', [createTime]: '50ms' })
  // Disruption budgets would only slow the drains down.
  for (const budget of (await client.list(DISRUPTION_BUDGETS)).items)
    await client.delete(DISRUPTION_BUDGETS, refOf(budget))
  // An operation does not wait for pods that were not Ready before it, so it would interrupt a workload that is still starting.
  await until('the workloads are Ready', async () =>
    [...(await client.list(DEPLOYMENTS)).items, ...(await client.list(STATEFUL_SETS)).items].every(
      ({ spec, status }) => status?.readyReplicas === spec.replicas,
    ),
  )
  await demo.idle()
  return demo
}
