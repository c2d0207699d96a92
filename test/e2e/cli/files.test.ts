/** Users' files come to no harm, with the real CLI and kubectl. */
import * as fs from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { parse } from 'yaml'
import { OWN_KUBECONFIGS } from '../../support/fixtures/own-kubeconfigs.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { shell, shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { eventually, run } from '../../support/run.ts'

const OWN = OWN_KUBECONFIGS['by kubectl']
const RUNNER = { KOBE_TOKEN: 'token-of-runner' }
const OBJECTS = `
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: ClusterPool
metadata: { name: p }
spec:
  scaling: { minReady: 4, maxClusters: 12 }
  backend: { type: embedded, embedded: { isolation: shared, storage: memory } }
  cluster: { version: v1.36.3 }
---
apiVersion: v1
kind: Secret
metadata: { name: runner-token }
stringData: { token: ${RUNNER.KOBE_TOKEN} }
---
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: AccessPolicy
metadata: { name: runner }
spec:
  auth: { token: { secretRef: runner-token } }
  rules: [{ pools: ["*"], maxTtl: 1h, maxConcurrentLeases: 2 }]
`

let kobe: TestKobe
const at = (path: string) => join(kobe.dir, path)
const read = (path: string) => fs.readFileSync(at(path))
const write = (path: string, content: Buffer | string) => fs.writeFileSync(at(path), content, { mode: 0o600 })
const sh = (script: string, env?: Record<string, string>) => shellOk(kobe, script, env)
const utf16 = (text: string) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le')

describe.runIf(needs('kubectl'))("users' files", () => {
  beforeAll(async () => {
    kobe = createTestKobe()
    await kobe.up(['--no-pool', '--memory', '--demo', 'nodes'])
    write('objects.yaml', OBJECTS)
    await sh('mkdir .kube; kubectl --kubeconfig .kobe/host.kubeconfig -n kobe-system apply -f objects.yaml')
    await eventually('the policy counts', 30_000, async () => (await shell(kobe, 'kobe list', RUNNER)).code === 0)
  })
  afterEach(() => sh('kobe purge --yes'))
  afterAll(() => kobe.dispose())

  test.each(['by hand', 'from PowerShell'] as const)(
    '~/.kube/config %s gains a context and is then as before',
    async (form) => {
      write('.kube/config', OWN_KUBECONFIGS[form])
      const used = await sh('kobe lease p --name a --kubeconfig ~/.kube/config; kubectl get ns', { KUBECONFIG: '' })
      expect(used).toContain('kube-system')
      await sh('kobe release a')
      expect(read('.kube/config')).toEqual(OWN_KUBECONFIGS[form])
    },
  )

  test('what kubectl changed in between stays, and the previous context comes back', async () => {
    write('kc', OWN)
    const script = `
      kobe lease p --name a --kubeconfig kc; kobe lease p --name b --kubeconfig kc
      kubectl config set-credentials new --token=new-token
      kubectl config set-context --current --namespace=x
      kubectl config rename-context "$(kubectl config current-context)" short
      kobe release a; kubectl get ns; kobe release b`
    await sh(script, { KUBECONFIG: 'kc' })
    const own = parse(OWN.toString())
    const users = [...own.users, { name: 'new', user: { token: 'new-token' } }]
    expect(parse(read('kc').toString())).toMatchObject({ ...own, users })
  })

  test('a file that two leases share is deleted with the last of them', async () => {
    await sh('for n in one two; do kobe lease p --name $n --kubeconfig shared; done; kobe release one')
    await sh(
      'kubectl --kubeconfig shared get ns; kubectl --kubeconfig shared config set-context --current --namespace=x',
    )
    await sh('kobe release two; test ! -e shared')
  })

  test('commands that run at once lose nothing', async () => {
    write('busy', OWN)
    const each = (command: string) => Promise.all(['a', 'b', 'c'].map((name) => sh(command.replaceAll('%', name))))
    await each('XDG_CONFIG_HOME=$PWD/config-% kobe lease p --name % --kubeconfig busy')
    expect(parse(read('busy').toString()).contexts).toHaveLength(4)
    await each('XDG_CONFIG_HOME=$PWD/config-% kobe release %')
    expect(read('busy')).toEqual(OWN)
  })

  test('a damaged kubeconfig is not changed, and is cleaned up after its repair', async () => {
    write('damaged', OWN)
    await sh('kobe lease p --name a --kubeconfig damaged')
    const [whole, damaged] = [read('damaged'), `${read('damaged')}oops: [\n`]
    write('damaged', damaged)
    expect(await shell(kobe, 'kobe lease p --kubeconfig damaged')).toMatchObject({ code: 2, stdout: '' })
    expect((await shell(kobe, 'kobe release a')).stderr).toMatch(/damaged cannot be parsed \(line \d+/)
    expect(read('damaged').toString()).toBe(damaged)
    write('damaged', whole)
    await sh('kobe purge --orphans-only')
    expect(read('damaged')).toEqual(OWN)
  })

  test('a directory as the kubeconfig is refused and forgotten', async () => {
    const { code, stderr } = await shell(kobe, 'mkdir folder; kobe lease p --kubeconfig folder')
    expect([code, stderr]).toEqual([1, expect.stringContaining('EISDIR')])
    expect(await kobe.json('status')).toMatchObject({ leases: [], orphanKubeconfigs: [] })
    await sh('kobe purge --orphans-only; test -d folder')
  })

  test("another identity leaves a live lease's kubeconfig alone", async () => {
    const { id } = await kobe.json<{ id: string }>('lease', 'p', '--kubeconfig', 'admin')
    expect(JSON.parse(await sh('kobe status -o json', RUNNER)).orphanKubeconfigs).toEqual([])
    await sh(
      `kobe purge --orphans-only; kobe purge --yes; kobe release ${id}; kubectl --kubeconfig admin get ns`,
      RUNNER,
    )
  })

  test('records and kubeconfigs of earlier releases are cleaned up as safely', async () => {
    const { endpoint } = JSON.parse(read('.kobe/client.json').toString())
    const records: Record<string, object> = {}
    // Those releases replaced the file, named all entries after the lease, and recorded only the path.
    for (const name of ['plain', 'grown', 'live']) {
      const printed = await sh(`kobe lease p --name ${name} --print`)
      const id = /lease-[0-9a-f]+/.exec(printed)?.[0] ?? ''
      write(name, printed.replace(/"(pool-p-\d+|lease-\w+)"/g, `kobe-p-${id.slice(6, 14)}`))
      records[`${endpoint}::${id}`] = { kubeconfig_path: at(name) }
    }
    records[`${endpoint}::lease-000000000000`] = { kubeconfig_path: at('.kube') }
    write('.config/kobe/state.json', JSON.stringify({ lease_artifacts: records }))
    await sh('kubectl --kubeconfig grown config set-credentials me --token=mine; kobe release grown; test -d .kube')
    expect(parse(read('grown').toString())).toMatchObject({ clusters: [], contexts: [], users: [{ name: 'me' }] })
    await sh('XDG_CONFIG_HOME=$PWD/elsewhere kobe release plain')
    await eventually('the ended lease is an orphan', 30_000, () =>
      sh('kobe purge --orphans-only; test ! -e plain', RUNNER).then(() => true),
    )
    await sh('kubectl --kubeconfig live get ns; kobe release live; test ! -e live')
    expect(JSON.parse(read('.config/kobe/state.json').toString()).lease_artifacts).toEqual({})
  })

  test('a shell reads the dotenv file in a directory with a space in its name', async () => {
    const script = `mkdir "it's mine"; cd "it's mine"; kobe lease p --kubeconfig ./kc --dotenv cluster.env
      . ./cluster.env && export KUBECONFIG; kubectl get ns`
    expect(await sh(script)).toContain('kube-system')
  })

  test.runIf(needs('root'))("links, owner, mode and bytes of someone else's files stay", async () => {
    const latin1 = Buffer.from('NAME=Zoë\n', 'latin1')
    write('real.env', latin1)
    write('real.kc', OWN)
    await sh('chown 1234:1234 real.*; chmod 664 real.*; ln -s real.env link.env; ln -s real.kc link.kc')
    const { stderr } = await shell(kobe, 'kobe lease p --kubeconfig link.kc --dotenv link.env; kobe release')
    expect(stderr).toContain('link.kc holds a token, and other users can read it')
    expect(await sh('test -L link.env -a -L link.kc; stat -c "%u:%g %a" real.*')).toBe('1234:1234 664\n'.repeat(2))
    expect(read('real.env').toString('latin1')).toMatch(/^NAME=Zoë\nKUBECONFIG=.*link\.kc\n/)
    expect(read('real.kc')).toEqual(OWN)
  })

  test.runIf(needs('root'))(
    'on a full disk a lease fails and changes nothing, and a release still cleans up',
    async () => {
      await sh('mkdir small; mount -t tmpfs -o size=64k tmpfs small')
      onTestFinished(async () => {
        await run('umount', ['-l', at('small')])
      })
      const fullPage = `${OWN}${'#'.repeat(4000 - OWN.length)}\n`
      write('small/full', fullPage)
      write('small/early', OWN)
      await sh('kobe lease p --name early --kubeconfig small/early; cat /dev/zero > small/filler || true')
      const { code, stderr } = await shell(kobe, 'kobe lease p --kubeconfig small/full')
      expect([code, stderr]).toEqual([1, expect.stringMatching(/cancelled.*ENOSPC.*free some disk space/s)])
      await sh('kobe release early')
      expect([read('small/full').toString(), read('small/early')]).toEqual([fullPage, OWN])
      expect(fs.readdirSync(at('small'))).toEqual(['early', 'filler', 'full'])
    },
  )

  test('control characters in a stored value do not reach the terminal', async () => {
    await eventually('the cluster is known', 60_000, () =>
      kobe.cliOk('cluster', 'set', 'demo', '--group', 'workers', '--image', '\u001b]0;TITLE\u0007\nFAKE LINE'),
    )
    const shown = await kobe.cliOk('cluster', 'show', 'demo')
    expect(shown).toContain(']0;TITLE FAKE LINE')
    expect(shown).not.toMatch(/(?!\n)\p{Cc}|^FAKE/mu)
  })

  test('an intermediate CA is trusted without its root, as kubectl trusts it', async () => {
    const behind = createTestKobe()
    onTestFinished(() => behind.dispose())
    const script = `issue() { openssl req -x509 -newkey rsa:2048 -nodes -keyout $1.key -out $1.crt -subj /CN=$1 "\${@:2}"; }
      issue root; issue other
      issue middle -CA root.crt -CAkey root.key
      issue leaf -CA middle.crt -CAkey middle.key -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:false
      cat leaf.crt middle.crt > chain.crt`
    await shellOk(behind, script)
    await behind.up('--no-pool --memory --tls-cert chain.crt --tls-key leaf.key --tls-ca middle.crt'.split(' '))
    const { httpsEndpoint } = JSON.parse(fs.readFileSync(join(behind.stateDir, 'client.json'), 'utf8'))
    await behind.cliOk('pools', '--endpoint', httpsEndpoint, '--ca', 'middle.crt')
    expect((await behind.cli('pools', '--endpoint', httpsEndpoint, '--ca', 'other.crt')).code).toBe(6)
  })

  test('config, token and CA files from Windows work, and a mistake is named with its line', async () => {
    const { httpsEndpoint: endpoint, token, ca } = JSON.parse(read('.kobe/client.json').toString())
    write('token', utf16(`${token}\n`))
    write('ca.pem', utf16(ca))
    write('empty.pem', '')
    write('targets.json', `\ufeff${JSON.stringify({ targets: { win: { endpoint, ca: at('ca.pem') } } })}`)
    write('number.json', '{"targets": {"a": {\n"endpoint": "http://a",\n"token": 12345}}}')
    await sh('kobe config import targets.json; kobe pools --target win --token-file token')
    for (const [script, said] of [
      ['kobe pools --target win --ca empty.pem', '--ca empty.pem is empty'],
      ['kobe config import number.json', 'number.json, line 3: targets.a.token must be a string'],
      ['true | kobe config import -', 'there is nothing on stdin'],
      ['mkdir project; cd project; printf "\\n[targets\\n" > .kobe.toml; kobe pools', 'why: line 2'],
    ] as const) {
      expect(await shell(kobe, script)).toMatchObject({ code: 2, stderr: expect.stringContaining(said) })
    }
  })
})
