/** After any sequence of commands over files with other content, that content is still there, and no token outlives its lease. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { decodeText } from '../../../src/base/text-encoding.ts'
import { renderLeaseKubeconfig } from '../../../src/http/leases/lease-kubeconfig.ts'
import { OWN_KUBECONFIGS } from '../../support/fixtures/own-kubeconfigs.ts'
import { type CliBench, json, startCliBench } from '../../support/harness/cli-bench.ts'

const SEED = 20_261_225
const USERS = ['ann', 'bob'] as const
const FILES = ['own-1', 'own-2', 'new'] as const

const user = fc.constantFrom(...USERS)
const file = fc.constantFrom(...FILES)
const step = fc.oneof(
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('lease' as const), user, file }) },
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constantFrom(...(['release', 'wait', 'replace-token'] as const)),
      user,
      file,
      n: fc.nat(),
    }),
  },
  fc.record({ kind: fc.constantFrom('expire' as const, 'replace elsewhere' as const), n: fc.nat() }),
  fc.record({ kind: fc.constant('purge' as const), user, flag: fc.constantFrom('--yes', '--orphans-only') }),
)
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never

interface Lease {
  readonly id: string
  readonly user: string
  readonly files: Set<string>
  live: boolean
  tokens: number
}

/** The real commands in this process, against a server that only keeps a list of leases. */
function createWorld(bench: CliBench) {
  const leases: Lease[] = []
  const kobe = async (as: string, ...argv: string[]) => {
    bench.answers['GET /v1/status'] = json(200, { auth: { sessions: [{ identity: as }] } })
    const own = leases.filter((lease) => lease.live && lease.user === as)
    bench.answers['GET /v1/leases'] = json(
      200,
      own.map(({ id }) => ({ id, phase: 'Bound', profile: 'p' })),
    )
    for (const lease of leases) {
      bench.answers[`GET /connect/${lease.id}/version`] = json(lease.live ? 200 : 401, {})
      bench.answers[`DELETE /v1/leases/${lease.id}`] = (_, response) => {
        if (own.includes(lease)) lease.live = false
        response.writeHead(own.includes(lease) ? 204 : 404).end()
      }
    }
    expect(await bench.kobe(...argv)).toMatchObject({ code: 0 })
  }
  const newToken = (lease: Lease) => {
    const { id } = lease
    lease.tokens += 1
    const token = `t-${id}-${lease.tokens}`
    const kubeconfig = renderLeaseKubeconfig({ leaseName: id, clusterName: 'c', publicUrl: bench.server.url, token })
    const bound = json(200, { id, phase: 'Bound', profile: 'p', kubeconfig })
    for (const request of ['POST /v1/leases', `GET /v1/leases/${id}`, `POST /v1/leases/${id}/token`])
      bench.answers[request] = bound
  }
  const lease = async (as: string, path: string) => {
    const id = `lease-${String(leases.length).padStart(8, 'a')}0000`
    const made = { id, user: as, files: new Set([path]), live: true, tokens: 0 }
    leases.push(made)
    newToken(made)
    await kobe(as, 'lease', 'p', '--kubeconfig', path)
  }
  async function take(next: Step): Promise<void> {
    if (next.kind === 'lease') return await lease(next.user, next.file)
    if (next.kind === 'purge') return await kobe(next.user, 'purge', next.flag)
    const chosen = leases[next.n % leases.length]
    if (chosen === undefined) return
    if (next.kind === 'expire') chosen.live = false
    else if (next.kind === 'release') await kobe(next.user, 'release', chosen.id)
    else if (chosen.live) await use(chosen, next)
  }
  async function use(chosen: Lease, next: Step): Promise<void> {
    if (next.kind !== 'wait') newToken(chosen)
    if (!('file' in next)) return
    chosen.files.add(next.file)
    const command = next.kind === 'wait' ? ['wait', 'lease'] : ['replace-token']
    await kobe(chosen.user, ...command, chosen.id, '--kubeconfig', next.file)
  }
  return { leases, take }
}

const textOf = (bytes: Buffer): string => decodeText(bytes).text

function expectContent(now: Buffer, original: Buffer): void {
  const [config, own] = [parse(textOf(now)), parse(textOf(original))]
  for (const list of ['clusters', 'users', 'contexts'])
    expect(config[list].slice(0, own[list].length)).toEqual(own[list])
  expect(textOf(now).match(/#.*/g)).toEqual(textOf(original).match(/#.*/g))
  expect(config.contexts.map(({ name }: { name: string }) => name)).toContain(config['current-context'])
}

test(`other content survives any sequence of commands (seed ${SEED})`, async () => {
  const content = fc.constantFrom(...Object.values(OWN_KUBECONFIGS))
  const property = fc.property(
    content,
    content,
    fc.array(step, { maxLength: 14, size: 'max' }),
    async (one, two, steps) => {
      await using bench = await startCliBench({})
      const read = (name: string) => readFileSync(join(bench.dir, name))
      const originals = Object.entries({ 'own-1': one, 'own-2': two })
      for (const [name, bytes] of originals) writeFileSync(join(bench.dir, name), bytes, { mode: 0o600 })
      const { leases, take } = createWorld(bench)
      for (const next of steps) {
        await take(next)
        for (const [name, bytes] of originals) expectContent(read(name), bytes)
        for (const { id, files } of leases.filter(({ live }) => live)) {
          for (const name of files) expect(textOf(read(name))).toContain(`t-${id}`)
        }
      }
      for (const name of USERS) await take({ kind: 'purge', user: name, flag: '--yes' })
      for (const [name, bytes] of originals) expect(read(name)).toEqual(bytes)
      expect(readdirSync(bench.dir).filter((name) => name !== '.config')).toEqual(['own-1', 'own-2'])
    },
  )
  await fc.assert(property, { seed: SEED, numRuns: 100 })
})
