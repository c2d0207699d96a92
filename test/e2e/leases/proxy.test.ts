/** A leased cluster through `/connect`, with the real kubectl: what people do, for as long as they do it. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { startStubGuest } from '../../support/fakes/stub-guest.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { needs } from '../../support/needs.ts'
import { eventually, KUBECTL, kubectl, type Running, run, start } from '../../support/run.ts'

const WATCH_SECONDS = 60

interface Lease {
  id: string
  kubeconfigPath: string
  cluster_name: string
}

describe.runIf(needs('kubectl'))('kubectl through /connect', () => {
  let kobe: TestKobe
  let lease: Lease
  let watch: Running
  let silentForLongEnough: Promise<void>

  beforeAll(async () => {
    kobe = createTestKobe()
    await kobe.up()
    lease = await kobe.json<Lease>('lease', 'ci-small')
    // Sockets need real time, which passes during the other tests.
    watch = running(lease, 'get', 'configmaps', '-n', 'kube-public', '--watch', '-o', 'name')
    await shows('early')
    silentForLongEnough = delay(WATCH_SECONDS * 1000)
  })
  afterAll(async () => {
    watch?.child.kill()
    await kobe.dispose()
  })

  const guest = (...args: string[]) => kubectl(lease.kubeconfigPath, args, { env: kobe.env })
  const running = (of: Lease, ...args: string[]): Running =>
    start(KUBECTL, ['--kubeconfig', of.kubeconfigPath, ...args], { env: kobe.env })
  /** Creates a ConfigMap in the namespace of the long watch, which no other test writes to, and waits for its event. */
  const shows = async (name: string) => {
    await guest('create', 'configmap', name, '-n', 'kube-public')
    await eventually(`the watch shows ${name}`, 30_000, async () => watch.output().includes(`configmap/${name}`))
  }

  test('reads and writes', async () => {
    expect(await guest('get', 'namespaces', '-o', 'name')).toContain('namespace/default')
    await guest('create', 'configmap', 'small', '--from-literal=a=b')
    expect(await guest('get', 'configmap', 'small', '-o', 'jsonpath={.data.a}')).toBe('b')
  })

  test('applies an object of 900 kB, on the server, and gets it back whole', async () => {
    const text = 'x'.repeat(900_000)
    const file = join(kobe.dir, 'big.json')
    const big = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'big', namespace: 'default' }, data: { text } }
    writeFileSync(file, JSON.stringify(big))
    await guest('apply', '--server-side', '-f', file)
    expect((await guest('get', 'configmap', 'big', '-o', 'jsonpath={.data.text}')).length).toBe(text.length)
  })

  test('a ServiceAccount token has the rights of its account in its own cluster, until the account is deleted', async () => {
    const other = await kobe.json<Lease>('lease', 'ci-small')
    await guest('create', 'serviceaccount', 'reader')
    const token = `--token=${(await guest('create', 'token', 'reader')).trim()}`
    expect(await guest(token, 'auth', 'whoami')).toContain('system:serviceaccount:default:reader')
    expect(await guest(token, 'get', '--raw', '/apis')).toContain('APIGroupList')
    await expect(guest(token, 'get', 'secrets')).rejects.toThrow('Forbidden')
    await expect(kubectl(other.kubeconfigPath, [token, 'get', 'pods'], { env: kobe.env })).rejects.toThrow('logged in')
    await guest('delete', 'serviceaccount', 'reader')
    await expect(guest(token, 'get', '--raw', '/apis')).rejects.toThrow('logged in')
    await kobe.cliOk('release', other.id)
  })

  test.each([[[]], [['--append-server-path']]])('serves a `kubectl proxy` with the flags %j', async (flags) => {
    const proxy = running(lease, 'proxy', '--port=0', ...flags)
    const address = await eventually(
      'kubectl proxy listens',
      40_000,
      async () => /Starting to serve on (\S+)/.exec(proxy.output())?.[1],
    )
    const answer = await fetch(`http://${address}/api/v1/namespaces/default`)
    expect(answer.status).toBe(200)
    expect(await answer.json()).toMatchObject({ kind: 'Namespace' })
    proxy.child.kill()
    await proxy.exited
    expect(proxy.output().includes('server path')).toBe(flags.length === 0)
  })

  test('an upgrade: `kubectl exec` runs, with stdin, and ends with the exit code of the command', async () => {
    const other = await kobe.json<Lease>('lease', 'ci-small')
    const stub = await startStubGuest()
    try {
      // The member is still there; its published kubeconfig now leads to a cluster that has a pod to exec into.
      const data = { kubeconfig: Buffer.from(stub.kubeconfig).toString('base64') }
      const patch = ['--type=merge', '-p', JSON.stringify({ data })]
      const secret = ['secret', `${other.cluster_name}-kubeconfig`, '-n', 'kobe-system']
      await kubectl(kobe.hostKubeconfig, ['patch', ...secret, ...patch], { env: kobe.env })
      const inPod = (...args: string[]) => ['--kubeconfig', other.kubeconfigPath, 'exec', ...args]
      const plain = await eventually('exec reaches the stub', 40_000, async () => {
        const result = await run(KUBECTL, inPod('shell', '--', 'uname', '-a'), { env: kobe.env })
        if (result.code !== 0) throw new Error(result.stderr)
        return result
      })
      expect(plain.stdout).toBe('ran uname -a\n')
      const fed = await run(KUBECTL, inPod('-i', 'shell', '--', 'cat'), { env: kobe.env, input: 'over and back\n' })
      expect(fed).toMatchObject({ code: 0, stdout: 'ran cat\nover and back\n' })
      expect(new Set(stub.callers)).toEqual(new Set(['kubernetes-admin']))
    } finally {
      await stub.close()
      await kobe.cliOk('release', other.id)
    }
  })

  test(`keeps a silent watch open for ${WATCH_SECONDS} s, and then shows its next event`, async () => {
    await silentForLongEnough
    expect(watch.child.exitCode).toBeNull()
    await shows('late')
  })
})
