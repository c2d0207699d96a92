/** `kobe demo` from the built package, with no program on its PATH, and beside a Kobe that every setting points to. */
import { existsSync, globSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { installPackage } from '../support/harness/built-package.ts'
import { createTestKobe } from '../support/harness/kobe.ts'
import { shellOk } from '../support/harness/shell.ts'
import { needs } from '../support/needs.ts'
import { kubectl, NODE, ok, run, start, until } from '../support/run.ts'

const other = createTestKobe()
const TMPDIR = join(other.dir, 'tmp')
afterAll(() => other.dispose())

describe.runIf(needs('kubectl'))('kobe demo', { timeout: 400_000 }, () => {
  let bin: string
  let options: { cwd: string; env: Record<string, string>; timeoutMs: number }
  let untouched: unknown
  const columns = '-o=custom-columns=NAME:.metadata.name,UID:.metadata.uid,GENERATION:.metadata.generation'
  const stateOfOther = async () => [
    await kubectl(other.hostKubeconfig, ['get', 'kobe', '-A', columns], { env: other.env }),
    readdirSync(other.dir),
  ]

  beforeAll(async () => {
    bin = await installPackage(other.dir)
    mkdirSync(TMPDIR)
    expect((await other.up()).output()).toContain('`kobe demo`, or `npm run demo`')
    const { endpoint, token } = JSON.parse(readFileSync(join(other.stateDir, 'client.json'), 'utf8'))
    const settings = {
      KOBE_ENDPOINT: endpoint,
      KOBE_TOKEN: token,
      KOBE_STATE_DIR: other.stateDir,
      KUBECONFIG: other.hostKubeconfig,
    }
    options = { cwd: other.dir, env: { ...other.env, ...settings, TMPDIR, PATH: TMPDIR }, timeoutMs: 360_000 }
    untouched = await stateOfOther()
  }, 300_000)

  afterEach(async () => {
    expect(readdirSync(TMPDIR)).toEqual([])
    expect(await ok('ps', ['-Aww', '-o', 'args'])).not.toContain(dirname(dirname(bin)))
    expect(await stateOfOther()).toEqual(untouched)
  })

  test('rolls a leased pool and nodes, and measures that', async () => {
    const { pool, nodes } = JSON.parse(await ok(NODE, [bin, 'demo', '-o', 'json'], options))
    expect(pool.replacedMembers).toBe(2)
    expect(pool.fewestReadyMembers).toBeGreaterThan(0)
    expect(pool.answeredRequests).toBeGreaterThanOrEqual(100)
    expect(nodes.suspectNode).toMatch(/worker/)
    expect(nodes.replacedNodes).toBe(5)
    expect(nodes.workloads).toContainEqual({ name: 'db', pods: 3, fewestReadyPods: 2 })
  })

  test('with --keep, prints a link and commands that work', async () => {
    const printed = await ok(NODE, [bin, 'demo', '--keep'], options)
    const [, use, remove] = printed.split(/^.*To (?:use|remove) it:$/m)
    const patches = printed.match(/(?<=^\$ )kubectl.*\n.*/gm) ?? []
    try {
      expect((await fetch(/Web page: (\S+)/.exec(printed)![1]!, { redirect: 'manual' })).status).toBeLessThan(400)
      const repeated = await shellOk(other, `export HOME=$(echo ${TMPDIR}/*)\n${use}${patches.join('\n')}`)
      expect(repeated).toMatch(/Bound.*ci-small patched \(no change\).*db patched.*db patched/s)
    } finally {
      await shellOk(other, remove!)
    }
  })

  test.each([
    ['the start', () => readdirSync(TMPDIR).some((name) => existsSync(join(TMPDIR, name, '.kobe', 'host')))],
    ['the rotation', (printed: string) => /\$ kobe node rotate.*\n ./.test(printed)],
  ])('leaves nothing behind after Ctrl-C during %s, however often it is pressed', async (moment, isReached) => {
    const demo = start(NODE, [bin, 'demo', '--keep'], options)
    await until(moment, () => isReached(demo.output()))
    await until('the demo ends', () => demo.output().includes('removed its folder') || !demo.child.kill('SIGINT'))
    expect(await demo.exited, demo.output()).toBe(130)
  })

  test('fails if Kobe recycles the leased member', async () => {
    const find = 'if (isInUse(observed)) return planLeased(observed, now);'
    const isOutdated = 'observed.pool.pool.status.currentSpecHash !== instance.status.specHash'
    const defect = `if (isInUse(observed) && ${isOutdated}) return toRecycling(observed, { reason: 'Drifted', message: 'planted' }, now);`
    const chunk = globSync(join(dirname(bin), '../dist/chunks/*.js')).find((path) =>
      readFileSync(path, 'utf8').includes(find),
    )!
    const sound = readFileSync(chunk, 'utf8')
    onTestFinished(() => writeFileSync(chunk, sound))
    writeFileSync(chunk, sound.replace(find, defect + find))
    const { code, stderr } = await run(NODE, [bin, 'demo'], options)
    expect([code, stderr]).toEqual([1, expect.stringContaining('the leased cluster stopped answering')])
  })
})
