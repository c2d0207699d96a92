/** A `kobe up` with the pool and the policies of docs/guides/share-a-pool.md, whose tokens come from an issuer on loopback. */
import { join } from 'node:path'
import { parse, parseAllDocuments } from 'yaml'
import type { ClusterLease } from '../../../../src/api/v1alpha1/cluster-lease.ts'
import { startIssuer } from '../../../support/fakes/oidc-issuer.ts'
import { createTestKobe } from '../../../support/harness/kobe.ts'
import { readFromRoot } from '../../../support/harness/manual.ts'
import { kubectl, NODE, ROOT, type Running, run, start, until } from '../../../support/run.ts'

const BIN = join(ROOT, 'bin', 'kobe.js')
const DAY_SECONDS = 86_400

export async function startTeamsWorld(poolSpec: object = {}) {
  await using cleanup = new AsyncDisposableStack()
  const issuer = cleanup.use(await startIssuer())
  const kobe = cleanup.adopt(createTestKobe(), (it) => it.dispose())
  let running = await kobe.up(['--no-pool'])
  const host = (args: string, input = '') =>
    kubectl(kobe.hostKubeconfig, ['-n', 'kobe-system', ...args.split(' ')], { env: kobe.env, input })
  const pool = parse(readFromRoot('examples/pool-shared.yaml'))
  Object.assign(pool.spec, poolSpec)
  const policies = parseAllDocuments(readFromRoot('examples/access-policy-teams.yaml')).map((one) => one.toJS())
  for (const { spec } of policies) spec.auth.oidc.issuer = issuer.url
  await host('apply -f -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [...policies, pool] }))
  await kobe.cliOk('wait', 'pool', 'shared')
  const endpoint = /http:\/\/127\.0\.0\.1:\d+/.exec(await kobe.cliOk('status'))![0]

  async function callerOf(claims: object) {
    const token = await issuer.sign({ exp: Math.floor(Date.now() / 1000) + DAY_SECONDS, ...claims })
    const options = { cwd: kobe.dir, env: { ...kobe.env, KOBE_ENDPOINT: endpoint, KOBE_TOKEN: token } }
    const cli = (...args: string[]) => run(NODE, [BIN, ...args], options)
    return {
      cli,
      async json(...args: string[]) {
        const { code, stdout, stderr } = await cli(...args, '-o', 'json')
        if (code !== 0) throw new Error(`kobe ${args.join(' ')} exited with ${code}: ${stderr}`)
        return JSON.parse(stdout)
      },
      start: (...args: string[]): Running =>
        stack.adopt(start(NODE, [BIN, ...args], options), ({ child }) => {
          child.kill('SIGKILL')
        }),
    }
  }

  const stack = cleanup.move()
  const leases = async (): Promise<ClusterLease[]> => JSON.parse(await host('get clusterleases -o json')).items
  return {
    kobe,
    host,
    leases,
    /** A job of GitHub Actions. */
    job: (name: string, claims: object = {}) => callerOf({ repository: `my-org/${name}`, ...claims }),
    person: (name: string, group: string) =>
      callerOf({ aud: 'kobe-cli', email: `${name}@example.com`, groups: [group] }),
    /** Resolves with the ID of a client's request once the client has printed its place in the queue. */
    queued: async (client: Running) =>
      (await until('the client waits', () => /(lease-\w+): place/.exec(client.output())?.[1])) as string,
    metrics: async () => await (await fetch(`${endpoint}/metrics`)).text(),
    audit: (event: string): { readonly team: string; readonly heldSeconds: number }[] =>
      kobe
        .log()
        .split('\n')
        .filter((line) => line.includes(`"audit":"${event}"`))
        .map((line) => JSON.parse(line)),
    async kill() {
      running.child.kill('SIGKILL')
      await running.exited
    },
    async start() {
      running = await kobe.up(['--no-pool'])
    },
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  }
}
