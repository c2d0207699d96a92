/** Every way to install, from the last commit. Needs the npm registry. */
import { homedir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { KOBE_VERSION } from '../../../src/version.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { eventually, KUBECTL, NODE, ok, ROOT, start } from '../../support/run.ts'

const TIMEOUT_MS = 600_000
const ROUND_TRIP = 'kobe lease ci-small --kubeconfig k; kubectl --kubeconfig k create namespace demo; kobe release'

/** Nothing of this checkout is on the PATH, except Node and kubectl. */
function pathOf({ dir }: TestKobe) {
  const system = process.env['PATH']?.split(delimiter).filter((entry) => !entry.includes('node_modules')) ?? []
  return {
    PATH: [join(dir, 'node_modules', '.bin'), join(dir, 'bin'), dirname(NODE), dirname(KUBECTL), ...system].join(
      delimiter,
    ),
  }
}

/** npm keeps the user's configuration and cache. */
const NPM = { HOME: homedir(), npm_config_prefer_offline: 'true', npm_config_audit: 'false' }

function emptyProject(): TestKobe {
  const project = createTestKobe()
  onTestFinished(() => project.dispose())
  return project
}

async function installedBytes(project: TestKobe, folder = '.'): Promise<number> {
  return 1024 * Number.parseInt(await shellOk(project, `du -sk ${folder}/node_modules`), 10)
}

async function up(project: TestKobe, env: Record<string, string>): Promise<string> {
  const running = start('kobe', ['up', '--http-port', '0', '--https-port', '0'], {
    cwd: project.dir,
    env: { ...project.env, ...env },
  })
  await eventually(
    'kobe up is ready',
    90_000,
    async () => running.child.exitCode !== null || running.output().includes('Ctrl-C'),
  )
  expect(running.output()).toContain('Kobe is ready: 2 warm clusters')
  return running.output()
}

describe.runIf(needs('kubectl', 'git-history'))('installing', { timeout: TIMEOUT_MS }, () => {
  let source: TestKobe
  let files: string[]
  beforeAll(async () => {
    source = createTestKobe()
    await shellOk(
      source,
      `git clone -q "${ROOT}" kobe; cd kobe; npm pack --silent --pack-destination ..; npm pack --silent ./dist-client`,
      {
        ...pathOf(source),
        ...NPM,
      },
    )
    files = (await ok('sh', ['-c', 'tar -tzf kobe-*.tgz'], { cwd: source.dir })).split('\n')
  }, TIMEOUT_MS)
  afterAll(() => source.dispose())

  /** Installs the client in a project of its own, and leases from the Kobe that runs in `project`. */
  async function clientAloneLeases(project: TestKobe, env: Record<string, string>): Promise<void> {
    const install = `mkdir alone; cd alone; echo {} > package.json; cp ${source.dir}/kobe/*.tgz .; npm install ./kobe-client-${KOBE_VERSION}.tgz`
    await shellOk(project, `${install}; sed s,kobe/client,kobe-client, ../lease-cluster.mjs > lease.mjs`, {
      ...env,
      ...NPM,
    })
    expect(await installedBytes(project, 'alone')).toBeLessThanOrEqual(3_000_000)
    expect(await shellOk(project, 'node alone/lease.mjs', env)).toContain('kube-system')
  }

  test('a fresh clone packs the code, types, docs and examples, and nothing that only tests use', () => {
    const expected = ['dist/main.js', 'dist/client/index.d.ts', 'docs/guides/pools.md', 'examples/pool.yaml', 'LICENSE']
    expect(files).toEqual(expect.arrayContaining(expected.map((file) => `package/${file}`)))
    expect(files.filter((file) => /\.test\.|fixture|\/fake-|\/(test|testing|bench|scripts|src)\//.test(file))).toEqual(
      [],
    )
  })

  test('a clone runs after npm link', async () => {
    const project = emptyProject()
    await shellOk(source, 'cd kobe; npm link', { ...pathOf(project), ...NPM, npm_config_prefix: project.dir })
    await up(project, pathOf(project))
    await shellOk(project, ROUND_TRIP, pathOf(project))
  })

  test('the tarball installs globally, without a warning', async () => {
    const project = emptyProject()
    const printed = await shellOk(source, `npm install --global ./kobe-${KOBE_VERSION}.tgz 2>&1`, {
      npm_config_loglevel: 'warn',
      ...pathOf(project),
      ...NPM,
      npm_config_prefix: project.dir,
    })
    expect(printed).not.toContain('npm warn')
    // Only a recent npm warns of scripts.
    expect(JSON.parse(await shellOk(project, 'cat lib/node_modules/kobe/package.json'))).not.toHaveProperty('scripts')
    expect(await shellOk(project, 'kubectl kobe --help', pathOf(project))).toContain('Usage: kubectl kobe')
  })

  test('the repository installs globally', async () => {
    const project = emptyProject()
    await shellOk(project, 'npm install --global --install-links "git+$KOBE_REPOSITORY"', {
      ...pathOf(project),
      ...NPM,
      npm_config_prefix: project.dir,
      KOBE_REPOSITORY: `file://${source.dir}/kobe`,
    })
    expect(await shellOk(project, 'kobe with-lease --local -- kubectl get nodes -o name', pathOf(project))).toContain(
      'node/',
    )
  })

  test.each(['tarball', 'git URL'])('from a %s', async (from) => {
    const project = emptyProject()
    const env = pathOf(project)
    const spec = from === 'tarball' ? `${source.dir}/kobe-*.tgz` : `git+file://${source.dir}/kobe`
    await shellOk(project, `echo {} > package.json; npm install ${spec}; cp node_modules/kobe/examples/*.mjs .`, {
      ...env,
      ...NPM,
    })
    expect(await shellOk(project, 'ls node_modules', env)).toBe('kobe\n')
    expect(await installedBytes(project)).toBeLessThanOrEqual(40_000_000)
    expect(await up(project, env)).not.toContain('Warning')
    await shellOk(project, ROUND_TRIP, env)
    await shellOk(
      project,
      `kobe with-lease ci-small -- sh -c 'kubectl create deployment web --image nginx && kubectl rollout status deployment web --timeout 60s'`,
      env,
    )
    expect(await shellOk(project, 'node control-plane.mjs', env)).toContain('kube-system')

    await shellOk(project, 'kobe status; kobe explain pool ci-small; kobe node status', env)
    expect(await shellOk(project, 'node lease-cluster.mjs', env)).toContain('kube-system')
    await clientAloneLeases(project, env)
    const holding = start('kobe', ['lease', '--keepalive'], { cwd: project.dir, env: { ...project.env, ...env } })
    await eventually('the lease is held', 60_000, async () => holding.output().includes('Ctrl-C'))
    holding.child.kill('SIGINT')
    expect(await holding.exited).toBe(130)
    await shellOk(project, 'kobe down --purge', env)
  })
})
