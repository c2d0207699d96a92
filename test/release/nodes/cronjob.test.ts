/** The example CronJob with the shipped account, on real kubelets that serve requests. Only its image, its script and its window are replaced. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { ensureImage, KOBE_IMAGE } from '../../../scripts/image/checkout-image.ts'
import { lastTurnOf } from '../../../src/core/maintain/receipts/last-turn.ts'
import { leftoversIn } from '../../support/harness/maintain-world.ts'
import { machineAddress } from '../../support/harness/real-cluster.ts'
import {
  CLIENT_NODE,
  deployServices,
  FIRST_WORKERS,
  startServiceNodes,
} from '../../support/harness/real-nodes/services.ts'
import { type BareNodes, DRIVER, driverEnv, PATIENCE_MS } from '../../support/harness/real-nodes/world.ts'
import { needs } from '../../support/needs.ts'
import { ok, ROOT, until } from '../../support/run.ts'
import { say } from '../../support/say.ts'

/** Stands in for ssh: `POST /NODE` restarts that test node through the harness. Other paths are noted in `calls`. Returns the server's URL. */
async function serveRestarts(cleanup: AsyncDisposableStack, bare: BareNodes, calls: string[]): Promise<string> {
  const server = createServer(async (request, response) => {
    const node = FIRST_WORKERS.find((name) => request.url === `/${name}`)
    for (const verb of node ? ['stop', 'start'] : []) await ok(DRIVER, [verb, node ?? ''], { env: driverEnv(bare) })
    if (node === undefined) calls.push(request.url ?? '')
    response.writeHead(204).end()
  })
  cleanup.defer(() => server.close().closeAllConnections())
  const host = await machineAddress(bare.cluster)
  await once(server.listen(0, host), 'listening')
  return `http://${host}:${(server.address() as AddressInfo).port}`
}

test.runIf(needs('kubectl', 'cluster'))(
  'a night of the CronJob patches every worker, its own included, no request fails, and a late pod starts nothing',
  { timeout: 2 * PATIENCE_MS },
  async () => {
    await using cleanup = new AsyncDisposableStack()
    const bare = await startServiceNodes(cleanup, [ensureImage()])
    const services = cleanup.use(
      await deployServices(bare, [{ name: 'web', kind: 'Deployment', pods: 3, startSeconds: 3 }]),
    )
    const kubectl = (line: string, input?: string) =>
      bare.cluster.kubectl(['-n', 'kobe-maintain', ...line.split(' ')], input === undefined ? {} : { input })
    const example = parseAllDocuments(readFileSync(join(ROOT, 'examples/maintain-cronjob.yaml'), 'utf8'))
    const [script, cronJob, priority] = example.map((document) => document.toJS())
    const calls: string[] = []
    const origin = await serveRestarts(cleanup, bare, calls)
    const url = `${origin}/$KOBE_NODE`
    script.data['patch.sh'] =
      `exec node -e "fetch('${url}', {method: 'POST'}).then(({ok}) => process.exit(ok ? 0 : 1))"`
    const [container] = cronJob.spec.jobTemplate.spec.template.spec.containers
    container.image = KOBE_IMAGE
    await bare.cluster.kubectl(['apply', '-f', join(ROOT, 'deploy/rbac/maintain.yaml')])
    await kubectl(`annotate node ${CLIENT_NODE} kobe.kunobi.ninja/do-not-disrupt=true`)
    await kubectl('create secret generic ssh --from-literal=key=unused')
    await kubectl(
      `create secret generic notify --from-literal=SLACK_URL=${origin}/slack --from-literal=PING_URL=${origin}/ping`,
    )

    const pod = (field: string) => kubectl(`get pods -o jsonpath={.items[*].${field}}`)
    const inHours = (hours: number): string => new Date(Date.now() + hours * 3_600_000).toISOString().slice(11, 16)
    async function night(opensInHours: number, condition: string): Promise<string> {
      const window = `--window=${inHours(opensInHours)}-${inHours(opensInHours + 3)} UTC`
      container.args = container.args.map((word: string) => (word.startsWith('--window=') ? window : word))
      await kubectl(
        'apply -f -',
        JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [script, cronJob, priority] }),
      )
      await kubectl('create job tonight --from=cronjob/patch-nodes')
      const conditions = () => kubectl('get job tonight -o jsonpath={.status.conditions[*].type}')
      await until('the Job has ended', async () => /Complete|Failed/.test(await conditions()), PATIENCE_MS)
      const output = await kubectl('logs --tail=-1 --prefix -l job-name=tonight')
      say(output)
      expect(await conditions(), output).toContain(condition)
      return output
    }

    expect(await night(-4, 'Failed')).toContain('no window is open')
    expect([calls, bare.names.filter((name) => bare.machines.boots(name).length > 1)]).toEqual([[], []])
    expect(await pod('status.phase')).toBe('Failed')
    await kubectl('delete job tonight --cascade=foreground')
    const seen = await services.measure(async () => {
      await night(-1, 'Complete')
    })

    // Slack hears of both starts, and of one verdict.
    expect(calls.toSorted()).toEqual(['/ping', '/slack', '/slack', '/slack'])
    expect(await kubectl('get job tonight -o jsonpath={.status.failed},{.status.succeeded}')).toBe('1,1')
    const reasonOf = (name: string) => lastTurnOf(bare.nodes.get(undefined, name)!)?.reason
    expect(bare.names.filter((name) => bare.machines.boots(name).length === 2)).toEqual(FIRST_WORKERS)
    expect(bare.names.filter((name) => reasonOf(name) === 'nightly patching')).toEqual(FIRST_WORKERS)
    expect(seen.filter(({ requests, failures }) => requests === 0 || failures.length > 0)).toEqual([])
    expect(await leftoversIn(bare.client)).toEqual([`${CLIENT_NODE}: kobe.kunobi.ninja/do-not-disrupt`])
  },
)
