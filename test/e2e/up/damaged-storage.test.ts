/** Damaged bytes in the state folder of `kobe up`: the objects are named, everything else starts, and Ctrl-C works. */
import { execFileSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { renderAdminKubeconfig } from '../../../src/backends/embedded/launcher.ts'
import { isAlive, signalProcess } from '../../../src/backends/embedded/processes/process-identity.ts'
import { startTestServer } from '../../integration/control-plane/harness.ts'
import { connect } from '../../support/fixtures/snapshots.ts'
import { createTestKobe, ON_REAL_HOST, type TestKobe } from '../../support/harness/kobe.ts'
import { needs } from '../../support/needs.ts'
import { eventually, kubectl, NODE, ROOT, type Running, start } from '../../support/run.ts'
import { say } from '../../support/say.ts'

/** Flips one bit wherever the text is stored. */
function flip(stateDir: string, text: string): void {
  let flipped = 0
  for (const name of readdirSync(stateDir, { recursive: true, encoding: 'utf8' }).filter((file) =>
    file.endsWith('data.sqlite'),
  )) {
    const bytes = readFileSync(join(stateDir, name))
    for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + 1)) {
      bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at)
      flipped += 1
    }
    writeFileSync(join(stateDir, name), bytes)
  }
  expect(flipped, text).toBeGreaterThan(0)
}

function interrupt({ child, exited }: Running): Promise<number> {
  child.kill('SIGINT')
  return exited
}

async function startEmptyHost(dir: string) {
  const server = await startTestServer()
  const kubeconfig = join(dir, 'empty.kubeconfig')
  writeFileSync(kubeconfig, renderAdminKubeconfig('empty', { url: server.controlPlane.url, pki: server.pki }))
  return { kubeconfig, [Symbol.asyncDispose]: () => server.close() }
}

const processOf = (folder: string) => JSON.parse(readFileSync(join(folder, 'ready.json'), 'utf8')).process

/** Kills the API server of the folder, and cuts its write-ahead log at the object of this name. */
async function crashBeforeWriteOf(name: string, folder: string): Promise<void> {
  const identity = processOf(folder)
  await signalProcess(identity, 'SIGKILL')
  await eventually('its process has ended', 30_000, async () => !(await isAlive(identity)))
  const log = join(folder, 'data.sqlite-wal')
  truncateSync(log, readFileSync(log).indexOf(`"name":"${name}"`))
}

describe.runIf(needs('kubectl') && !ON_REAL_HOST)('a state folder with damaged bytes', () => {
  let kobe: TestKobe
  let up: Running
  let damaged: { id: string; kubeconfigPath: string }
  let healthy: typeof damaged
  const host = (...args: string[]) => kubectl(kobe.hostKubeconfig, ['-n', 'kobe-system', ...args], { env: kobe.env })
  const guest = (args: string) => kubectl(healthy.kubeconfigPath, args.split(' '), { env: kobe.env })
  const freeMembers = async () => (await host('get', 'clusterinstances', '-o=jsonpath={..phase}')).match(/Ready/g) ?? []

  async function backUpAndRestore(): Promise<void> {
    const backup = join(kobe.dir, 'after-loss.tgz')
    await kobe.cliOk('backup', '--force', backup)
    await kobe.cliOk('down')
    rmSync(kobe.stateDir, { recursive: true })
    execFileSync('tar', ['-xzf', backup], { cwd: kobe.dir })
    up = await kobe.up()
  }

  beforeAll(async () => {
    kobe = createTestKobe()
    up = await kobe.up()
    damaged = await kobe.json('lease', 'ci-small')
    healthy = await kobe.json('lease', 'ci-small')
    await guest('create configmap balance --from-literal=amount=1000-euros')
    await guest('create configmap kept --from-literal=a=b')
    const victims = [
      `clusterlease/${damaged.id}`,
      'crd/clusterinstances.kobe.kunobi.ninja',
      'crd/clusterpools.kobe.kunobi.ninja',
    ]
    await host('annotate', ...victims, 'note=damage-here')
    await interrupt(up)
    flip(kobe.stateDir, '"damage-here"')
    flip(kobe.stateDir, '"leaseDurationSeconds"')
    flip(kobe.stateDir, '1000-euros')
    up = await kobe.up()
    say('kobe up', up.output())
  }, 120_000)
  afterAll(() => kobe.dispose())

  test('the damaged lease is named at the start, and to whoever asks for it', async () => {
    expect(up.output()).toContain(`kobe-system/${damaged.id}`)
    await expect(host('get', 'clusterlease', damaged.id)).rejects.toThrow('is damaged in the storage')
  })

  test('in a leased cluster, a changed value is refused and the rest is served', async () => {
    expect(
      await eventually('the cluster answers', 30_000, () => guest('get configmap kept -o jsonpath={.data.a}')),
    ).toBe('b')
    await expect(guest('get configmap balance')).rejects.toThrow('is damaged in the storage')
  })

  test('new leases are served, and the cluster of the damaged one is kept until that is deleted', async () => {
    await kobe.cliOk('lease', 'ci-small')
    const holders = () =>
      host('get', 'clusterinstances', '-o', 'jsonpath={.items[?(@.status.phase=="Leased")].status.leaseRef.name}')
    expect(await holders()).toContain(damaged.id)
    await host('delete', 'clusterlease', damaged.id)
    await eventually('its cluster is recycled', 60_000, async () => !(await holders()).includes(damaged.id))
  })

  test('one Ctrl-C stops everything', async () => {
    expect(await interrupt(up)).toBe(0)
    expect(up.output()).toContain('Everything is stopped.')
  })

  test('a start without the host that knows the clusters is refused, and they are kept', async () => {
    const refusal = (cause: string) => ({ code: 6, stderr: expect.stringMatching(`would destroy[^]*${cause}`) })
    await using empty = await startEmptyHost(kobe.dir)
    const onOtherHost = () => kobe.cli('up', '--host-kubeconfig', empty.kubeconfig)
    expect(await onOtherHost()).toMatchObject(refusal('no ClusterInstance'))
    const [folder, away] = [join(kobe.stateDir, 'host'), join(kobe.dir, 'away')]
    renameSync(folder, away)
    expect(await kobe.cli('up', '--detach')).toMatchObject(refusal('is missing'))
    // Another Kobe's members have the same names.
    const other = createTestKobe({ hostKubeconfig: empty.kubeconfig })
    await other.up().then(interrupt).finally(other.dispose)
    expect(await onOtherHost()).toMatchObject(refusal('no ClusterInstance'))
    expect(await kobe.cli('operator', '--kubeconfig', empty.kubeconfig)).toMatchObject(refusal('no ClusterInstance'))
    renameSync(away, folder)
    up = await kobe.up()
    await eventually('the cluster has its data', 30_000, () => guest('get configmap kept'))
    await interrupt(up)
  })

  test('a refused start does not stop the clusters that are running', async () => {
    await using empty = await startEmptyHost(kobe.dir)
    up = await kobe.up()
    await eventually('the cluster answers', 30_000, () => guest('get configmap kept'))
    const member = await host('get', 'clusterlease', healthy.id, '-o=jsonpath={.status.clusterName}')
    const direct = atob(await host('get', 'secret', `${member}-kubeconfig`, '-o=jsonpath={.data.kubeconfig}'))
    using cluster = connect(direct)
    up.child.kill('SIGKILL')
    await up.exited
    expect((await kobe.cli('up', '--host-kubeconfig', empty.kubeconfig)).stderr).toContain('would destroy')
    expect(await cluster.get(CONFIG_MAPS, { name: 'kept', namespace: 'default' })).toMatchObject({ data: { a: 'b' } })
    await kobe.cliOk('down')
  })

  test('a lost CA is replaced only on request, and the kubeconfigs work again once it is restored', async () => {
    const [folder, away] = [join(kobe.stateDir, 'tls'), join(kobe.dir, 'away')]
    renameSync(folder, away)
    const { code, stderr } = await kobe.cli('up', '--detach')
    expect([code, stderr]).toEqual([6, expect.stringContaining('ca.crt is missing')])
    execFileSync('sh', ['-c', /mkdir .*/.exec(stderr)![0]])
    up = await kobe.up()
    expect(up.output()).toContain('has no CA')
    await interrupt(up)
    rmSync(folder, { recursive: true })
    renameSync(away, folder)
    up = await kobe.up()
    expect(up.output()).not.toContain('has no CA')
    await eventually('the kubeconfig works', 30_000, () => guest('get configmap kept'))
    await interrupt(up)
  })

  test('writes that the logs of the host and of a cluster have lost in a crash are reported', async () => {
    up = await kobe.up()
    await eventually('the cluster takes a write', 30_000, () => guest('create configmap last'))
    expect(up.output()).not.toContain('lost its latest writes')
    const member = await host('get', 'clusterlease', healthy.id, '-o=jsonpath={.status.clusterName}')
    await eventually('two members are free', 60_000, async () => (await freeMembers()).length === 2)
    await host('create', 'configmap', 'last')
    const forgotten: typeof healthy = await kobe.json('lease', 'ci-small')
    const used = await host('get', 'clusterlease', forgotten.id, '-o=jsonpath={.status.clusterName}')
    await kubectl(forgotten.kubeconfigPath, ['create', 'configmap', 'of-a-lost-lease'], { env: kobe.env })
    up.child.kill('SIGKILL')
    await up.exited
    const folders = [join(kobe.stateDir, 'host'), join(kobe.stateDir, 'members', member)]
    for (const folder of folders) await crashBeforeWriteOf('last', folder)
    up = await kobe.up()
    for (const folder of folders)
      await expect.poll(up.output, { timeout: 30_000 }).toContain(join(folder, 'data.sqlite.damaged-log'))
    const status = await kobe.cliOk('status')
    for (const who of ['The host API', `Cluster ${member}`])
      expect(status).toContain(`${who} has lost its latest writes`)
    expect(status).toContain('members-at-loss')
    await expect(kobe.cliOk('doctor')).rejects.toThrow('has lost its latest writes')

    // The member of the lost lease looks free. It is not leased again, and its data is kept.
    await expect(host('get', 'clusterlease', forgotten.id)).rejects.toThrow('not found')
    for (const _ of [1, 2]) {
      const next: typeof healthy = await kobe.json('lease', 'ci-small')
      expect(await kubectl(next.kubeconfigPath, ['get', 'configmaps'], { env: kobe.env })).not.toContain('lost-lease')
    }
    const path = join(/copied to (\S+)\./.exec(up.output())![1]!, used, 'data.sqlite')
    const copy = await startTestServer({ storage: { type: 'sqlite', path } })
    const found = await copy.get('/api/v1/namespaces/default/configmaps/of-a-lost-lease').finally(() => copy.close())
    expect(found.status).toBe(200)
    expect(await guest('get configmap kept')).toContain('kept')
    await interrupt(up)
    up = await kobe.up()
    expect(up.output()).not.toContain('replaces every cluster')
    await interrupt(up)
  })

  test('a host that loses writes while Kobe runs ends Kobe, and a backup keeps the loss for its first start', async () => {
    up = await kobe.up()
    await eventually('a member is free', 60_000, async () => (await freeMembers()).length > 0)
    const extended: typeof healthy = await kobe.json('lease', 'ci-small', '--ttl', '10m')
    await eventually('a member is free again', 60_000, async () => (await freeMembers()).length > 0)
    await host('create', 'configmap', 'later')
    await kobe.cliOk('extend', extended.id, '--ttl', '30m')
    const forgotten: typeof healthy = await kobe.json('lease', 'ci-small')
    const used = await host('get', 'clusterlease', forgotten.id, '-o=jsonpath={.status.clusterName}')
    // A paused Kobe cannot restart the host before its log is cut.
    up.child.kill('SIGSTOP')
    await crashBeforeWriteOf('later', join(kobe.stateDir, 'host')).finally(() => up.child.kill('SIGCONT'))
    expect(await up.exited).toBe(6)
    expect(up.output()).toContain('the host API has crashed and lost its latest writes')
    expect(await isAlive(processOf(join(kobe.stateDir, 'members', used)))).toBe(true)

    await backUpAndRestore()
    expect(up.output()).toMatch(new RegExp(`replaces every cluster that has no lease now: .*${used}\\b`))
    expect(up.output()).toMatch(new RegExp(`Extensions may be among the lost writes[^]*${extended.id}`))
    const expiresAt = await host('get', 'clusterlease', extended.id, '-o=jsonpath={.status.expiresAt}')
    expect(Date.parse(expiresAt) - Date.now()).toBeGreaterThan(50 * 60_000)

    // A later backup has the copies, and its restore retires nothing.
    const copies = /copied to (\S+)\./.exec(up.output())![1]!
    await backUpAndRestore()
    expect(readdirSync(copies)).toContain(used)
    expect(up.output()).not.toContain('may be among the lost writes')

    // The same holds after the user has deleted the copies.
    rmSync(copies, { recursive: true })
    await backUpAndRestore()
    expect(up.output()).toContain('lost its latest writes')
    expect(up.output()).not.toContain('may be among the lost writes')
    await interrupt(up)
  })

  test('a backup of a damaged log fails, and does not replace an earlier one', async () => {
    up = await kobe.up()
    for (const name of ['rotten', 'second', 'third']) await host('create', 'configmap', name)
    const good = join(kobe.dir, 'good.tgz')
    expect(await kobe.cli('backup', good)).toMatchObject({ code: 0, stderr: expect.not.stringContaining('damaged') })
    const before = readFileSync(good)
    const log = join(kobe.stateDir, 'host', 'data.sqlite-wal')
    await using file = await open(log, 'r+')
    await file.write('damage', readFileSync(log).indexOf('"name":"rotten"'))
    const stderr = expect.stringMatching(/are damaged: \S+host\/data.sqlite-wal/)
    expect(await kobe.cli('backup', '--force', good)).toMatchObject({ code: 1, stderr })
    expect(readFileSync(good).equals(before)).toBe(true)
    expect(await kobe.cli('backup', join(kobe.dir, 'new.tgz'))).toMatchObject({ code: 1, stdout: '', stderr })
    await interrupt(up)
  })

  test('one Ctrl-C also ends an operator that is still waiting for its first lists', async () => {
    await using empty = await startEmptyHost(kobe.dir)
    const args = [
      'operator',
      '--no-install-crds',
      '--kubeconfig',
      empty.kubeconfig,
      '--http-port',
      '0',
      '--https-port',
      '0',
      '--state-dir',
      'other',
    ]
    const operator = start(NODE, [join(ROOT, 'bin', 'kobe.js'), ...args], { cwd: kobe.dir, env: kobe.env })
    try {
      await expect.poll(operator.output, { timeout: 30_000 }).toMatch(/clusterleases?/i)
      expect(await interrupt(operator), operator.output()).toBe(130)
    } finally {
      operator.child.kill('SIGKILL')
    }
  })
})

describe.runIf(!ON_REAL_HOST)('a state folder with one damaged file', () => {
  let kobe: TestKobe
  let leased: string
  const copyOf = (name: string): string => join(kobe.dir, name)
  const kept = { name: 'kept', namespace: 'default' }
  const guest = () => connect(readFileSync(join(kobe.dir, 'kubeconfig'), 'utf8'))

  function restore(name: string): void {
    rmSync(kobe.stateDir, { recursive: true, force: true })
    cpSync(copyOf(name), kobe.stateDir, { recursive: true })
  }

  /** Returns every file of a copy of the state folder. One file stands for the compile cache, and one free member for all. */
  function filesOf(name: string): string[] {
    const files = readdirSync(copyOf(name), { recursive: true, encoding: 'utf8' })
      .filter((file) => statSync(join(copyOf(name), file)).isFile())
      .sort()
    const kindOf = (file: string): string =>
      file.includes(leased) ? file : file.replace(/^compile-cache.*/, 'cache').replace(/^members\/[^/]+/, 'free')
    return [...new Map(files.map((file) => [kindOf(file), file])).values()]
  }

  beforeAll(async () => {
    kobe = createTestKobe()
    await kobe.cliOk('up', '--detach', '--http-port', '0', '--https-port', '0')
    const lease: { id: string; kubeconfigPath: string } = await kobe.json('lease', 'ci-small')
    // The kubeconfig is copied, because a purge removes the lease's own.
    cpSync(lease.kubeconfigPath, join(kobe.dir, 'kubeconfig'))
    leased = /pool-ci-small-\d+/.exec(await kobe.cliOk('list'))![0]
    using client = guest()
    await client.create(CONFIG_MAPS, { metadata: kept, data: { a: 'b' } })
    await eventually('the pool is warm again', 60_000, async () => {
      const members = readdirSync(join(kobe.stateDir, 'members'))
      return members.filter((name) => existsSync(join(kobe.stateDir, 'members', name, 'ready.json'))).length === 3
    })
    const folders = ['host', ...readdirSync(join(kobe.stateDir, 'members')).map((name) => `members/${name}`)]
    const up = JSON.parse(readFileSync(join(kobe.stateDir, 'up.json'), 'utf8'))
    for (const identity of [up, ...folders.map((folder) => processOf(join(kobe.stateDir, folder)))]) {
      await signalProcess(identity, 'SIGKILL')
      await eventually('the process has ended', 30_000, async () => !(await isAlive(identity)))
    }
    cpSync(kobe.stateDir, copyOf('crashed'), { recursive: true })
    await kobe.cliOk('up', '--detach')
    await kobe.cliOk('down')
    cpSync(kobe.stateDir, copyOf('stopped'), { recursive: true })
  }, 180_000)
  afterAll(() => kobe.dispose())

  async function expectNothingLost(file: string): Promise<void> {
    using client = guest()
    const found = await eventually(`the leased cluster has its data without ${file}`, 30_000, () =>
      client.get(CONFIG_MAPS, kept),
    )
    expect(found.data).toEqual({ a: 'b' })
  }

  async function expectPurge(file: string): Promise<void> {
    expect(await kobe.cli('down', '--purge', '--yes'), file).toMatchObject({ code: 0 })
    expect(existsSync(join(kobe.stateDir, 'host')), file).toBe(false)
  }

  test('with each file emptied in turn, kobe up loses nothing or names the file, and a purge works', {
    timeout: 900_000,
  }, async () => {
    const ofStop = filesOf('stopped')
    // What an empty write-ahead log loses is the subject of the tests above.
    const ofCrash = filesOf('crashed').filter((file) => !ofStop.includes(file) && !/-wal$|^compile-cache/.test(file))
    expect(ofCrash).toContain('host/ready.json')
    const refused: string[] = []
    for (const file of [...ofStop, ...ofCrash]) {
      const damage = (): void => {
        restore(ofStop.includes(file) ? 'stopped' : 'crashed')
        truncateSync(join(kobe.stateDir, file))
      }
      damage()
      const { code, stderr } = await kobe.cli('up', '--detach')
      expect(stderr, file).not.toContain('a bug in Kobe')
      if (code === 0) await expectNothingLost(file)
      else {
        expect(stderr, file).toMatch(new RegExp(`${file}[^]*restore`))
        refused.push(file)
      }
      await expectPurge(file)
      // A start that has repaired the file hides it from the purge.
      if (code !== 0 || !stderr.includes(file)) continue
      damage()
      await expectPurge(file)
    }
    say(`of ${ofStop.length + ofCrash.length} files, kobe up asks for these`, refused.join('\n'))
    expect(refused.filter((file) => !file.includes(leased))).toEqual([
      'host/data.sqlite',
      'settings.json',
      'tls/ca.crt',
      'tls/ca.key',
    ])
  })

  test.each([
    ['settings.json', ['settings.json', 'tls']],
    ['tls/ca.crt', ['tls']],
    ['tls/ca.key', ['tls/ca.key', 'tls/serving.crt', 'tls/serving.key']],
  ])(
    'a backup that was cut short before %s is refused, until the commands in the refusals have run',
    async (first, lost) => {
      restore('stopped')
      for (const file of lost) rmSync(join(kobe.stateDir, file), { recursive: true })
      expect((await kobe.cli('backup', '--force', 'cut.tgz')).code).not.toBe(0)
      const up = () => kobe.cli('up', '--detach', '--http-port', '0', '--https-port', '0')
      for (const file of first === 'settings.json' ? [first, 'tls/ca.crt'] : [first]) {
        const { code, stderr } = await up()
        expect([code, stderr]).toEqual([6, expect.stringContaining(`${file} is missing`)])
        execFileSync('sh', ['-c', /(mkdir|echo) .*/.exec(stderr)![0]])
      }
      expect(await up()).toMatchObject({ code: 0 })
      expect(await kobe.cliOk('list')).toContain(leased)
      expect(existsSync(join(kobe.stateDir, 'tls', 'rotate'))).toBe(false)
      await expectPurge(first)
    },
  )

  test('the command in the refusal gives up only the damaged cluster', async () => {
    restore('stopped')
    truncateSync(join(kobe.stateDir, 'members', leased, 'member.json'))
    const { stderr } = await kobe.cli('up', '--detach')
    execFileSync('sh', ['-c', /rm -r .*/.exec(stderr)![0]])
    await kobe.cliOk('up', '--detach')
    await kobe.cliOk('lease', 'ci-small')
    await expectPurge('member.json')
  })

  test.each(['stopped', 'running'])('a backup of a %s Kobe fails if a leased cluster is missing', async (state) => {
    restore('stopped')
    if (state === 'running') await kobe.cliOk('up', '--detach')
    const archive = copyOf(`${state}.tgz`)
    await kobe.cliOk('backup', archive)
    const before = readFileSync(archive)
    const folder = join(kobe.stateDir, 'members', leased)
    // A running Kobe soon notices the loss and ends the lease, after which a backup lacks nothing. So it is suspended.
    const signalKobe = async (signal: NodeJS.Signals) =>
      state === 'running' &&
      (await signalProcess(JSON.parse(readFileSync(join(kobe.stateDir, 'up.json'), 'utf8')), signal))
    await signalKobe('SIGSTOP')
    renameSync(folder, copyOf('away'))
    // The folder is put back afterwards, so that the purge finds and stops the cluster's process.
    const result = await kobe.cli('backup', '--force', archive).finally(() => renameSync(copyOf('away'), folder))
    await signalKobe('SIGCONT')
    expect(result).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining(`are damaged: ${folder}\n`) })
    expect(readFileSync(archive).equals(before)).toBe(true)
    await expectPurge(leased)
  })

  test('a backup of a running cluster with zeroed pages fails, and names its database', async () => {
    restore('stopped')
    await kobe.cliOk('up', '--detach')
    await expectNothingLost('nothing')
    const database = join(kobe.stateDir, 'members', leased, 'data.sqlite')
    await using file = await open(database, 'r+')
    await file.write(Buffer.alloc(6 * 4096), 0, 6 * 4096, 6 * 4096)
    const failure = { code: 1, stdout: '', stderr: expect.stringContaining(`are damaged: ${database}\n`) }
    expect(await kobe.cli('backup', 'zeroed.tgz')).toMatchObject(failure)
    // The advice of that error works.
    await kobe.cliOk('save', 'ci-small', 'rescued.kobe')
    await expectPurge('data.sqlite')
  })
})
