/**
 * docs/guides/helm.md and upgrading.md, by their own commands, on a real cluster. On a cluster of its own, members run on node1 only.
 * A given cluster must have no other release of the chart; tests that disturb its nodes or CRDs are left out there.
 */
import { statSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { checkServerIdentity } from 'node:tls'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { controlPlaneImages } from '../../../scripts/assets/control-plane-images.ts'
import { GIVEN_CLUSTER, packsImages } from '../../../scripts/cluster/clusters.ts'
import { LEASES } from '../../../src/api/builtin/coordination.ts'
import { SECRETS } from '../../../src/api/builtin/core.ts'
import { PODS, type Pod } from '../../../src/api/builtin/pod.ts'
import { CLUSTER_LEASES } from '../../../src/api/v1alpha1/resources.ts'
import { isReady } from '../../../src/backends/parts/pods/causes.ts'
import { createInformer } from '../../../src/kube/cache/informer.ts'
import { secretText } from '../../../src/kube/secret-data.ts'
import { KOBE_VERSION } from '../../../src/version.ts'
import { type AdminTarget, callApi, commandsUnder, guideEnvironment } from '../../e2e/install/support.ts'
import { CREATES_NAMESPACE } from '../../support/fixtures/bootstrap-script.ts'
import { workerNodes } from '../../support/harness/given-cluster.ts'
import { CHART, helm } from '../../support/harness/helm.ts'
import { ctr, ensureImages } from '../../support/harness/images.ts'
import {
  API_ONLY,
  K3S_TEST_MS,
  type K3sLease,
  K3sWorld,
  NAMESPACE,
  startK3sCluster,
} from '../../support/harness/k3s-world.ts'
import { blockUnder, expectPrinted } from '../../support/harness/manual.ts'
import { shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { eventually, KUBECTL, kubectl, ROOT, start } from '../../support/run.ts'
import { say } from '../../support/say.ts'
import { CLIENTS, MEMBERS, onThisCluster, PORT } from './given-cluster.ts'

const RECOVERY_MS = 5000
const SERVICE_NAME = `kobe.${NAMESPACE}.svc`
const onOwnCluster = test.runIf(needs('cluster'))

describe.runIf(needs('kubectl', 'k3s', 'control-plane-images', 'image'))(
  'Kobe installed with Helm',
  { timeout: K3S_TEST_MS },
  () => {
    let world: K3sWorld
    let images: ReturnType<typeof ensureImages>
    let notes: string
    let api: { host: string; port: number; token: string; ca: string | undefined }
    /** Held from the first disruption to the end. */
    let held: K3sLease
    /** Milliseconds, by what was waited for. */
    const waits: Record<string, number> = {}
    let broken = false
    const stop = new AbortController()

    const sh = (script: string, env = {}) =>
      shellOk(world.kobe, onThisCluster(script), { ...guideEnvironment(world.cluster.kubeconfigPath), ...env })
    async function follow(guide: string, heading: string, env = {}): Promise<string> {
      const printed = await sh(commandsUnder(guide, heading), env)
      if (!GIVEN_CLUSTER) expectPrinted(blockUnder(guide, heading), printed)
      return printed
    }
    const step = (heading: string) => follow('helm.md', heading)
    const upgradeStep = (heading: string, env = {}) => follow('upgrading.md', heading, env)
    const ownHelm = (...args: string[]) => helm(world.cluster.kubeconfigPath, ...args, `--namespace=${NAMESPACE}`)

    beforeAll(async () => {
      images = ensureImages()
      // On a machine that cannot run a test cluster, the given one pulls the control plane's images.
      const controlPlane = packsImages() ? controlPlaneImages() : []
      world = new K3sWorld(
        await startK3sCluster({ nodes: 2, images: [...controlPlane, ...(GIVEN_CLUSTER ? images : [])] }),
      )
      symlinkSync(join(ROOT, 'deploy'), join(world.kobe.dir, 'deploy'))
      const load = async (node: string) => {
        for (const image of images) await ctr(world.cluster, node, 'images', 'import', image)
      }
      if (GIVEN_CLUSTER) {
        await world.host('apply', '--server-side', '--force-conflicts', `-k=${join(ROOT, 'deploy', 'crds')}`)
        await world.host('create', 'namespace', CLIENTS)
      } else await Promise.all(['node1', 'node2'].map(load))
    }, K3S_TEST_MS)

    beforeEach(({ skip, onTestFailed }) => {
      skip(broken, 'an earlier step failed')
      onTestFailed(async () => {
        broken = true
        say(
          await world.host('get', 'pods', '-A', '-o=wide'),
          await world.host('logs', '-l=app.kubernetes.io/name=kobe').catch(String),
        )
      })
    })

    afterAll(async () => {
      stop.abort()
      if (GIVEN_CLUSTER && world) await ownHelm('uninstall', 'kobe', '--ignore-not-found', '--wait')
      await world?.dispose()
    }, K3S_TEST_MS)

    /** Waits until there are exactly two, both Ready. */
    const replicas = (): Promise<Pod[]> =>
      eventually('two replicas are Ready', 300_000, async () => {
        const selector = { namespace: NAMESPACE, labelSelector: 'app.kubernetes.io/component=operator' }
        const { items } = await world.client.list(PODS, selector)
        return items.length === 2 && items.every((pod) => isReady(pod) && !pod.metadata.deletionTimestamp) && items
      })

    const leader = (): Promise<Pod> =>
      eventually('a replica leads', 300_000, async () => {
        const { spec } = await world.client.get(LEASES, { namespace: NAMESPACE, name: 'kobe-operator' })
        return (await replicas()).find(({ metadata }) => spec?.holderIdentity?.startsWith(`${metadata.name}-`))
      })

    /** Plays the cloud's load balancer, with an address of the Service that this machine has a route to. */
    async function assignAddress(): Promise<string> {
      const ip = await (GIVEN_CLUSTER
        ? world.host('get', `node/${workerNodes()[0]}`, '-o=jsonpath={.status.addresses[0].address}')
        : world.host('get', 'service/kobe', '-o=jsonpath={.spec.clusterIP}'))
      const patch = JSON.stringify({ status: { loadBalancer: { ingress: [{ ip, ipMode: 'Proxy' }] } } })
      await world.host('patch', 'service/kobe', '--subresource=status', '--type=merge', '-p', patch)
      return ip
    }

    /** Returns the options of `callApi` for one replica, through a port that is forwarded until the test ends. */
    async function directly({ metadata }: Pod) {
      const args = [`--kubeconfig=${world.cluster.kubeconfigPath}`, `-n=${NAMESPACE}`, '--address=127.0.0.1']
      const forward = start(KUBECTL, [...args, 'port-forward', metadata.name, ':7443'])
      onTestFinished(async () => {
        forward.child.kill()
        await forward.exited
      })
      const port = await eventually(
        'the port is forwarded',
        120_000,
        async () => /127.0.0.1:(\d+)/.exec(forward.output())?.[1],
      )
      return { ...api, host: '127.0.0.1', port: Number(port), name: SERVICE_NAME }
    }

    /** The members and the pods that run them. */
    const inventory = () =>
      Promise.all([
        world.host('get', 'clusterinstances', '-o=jsonpath={.items[*].metadata.uid}'),
        world.host('get', 'pods', `-n=${MEMBERS}`, '-o=jsonpath={..containerID}'),
      ])

    const settled = () =>
      world.until('one member is leased, one is idle, and there is no other', () => {
        const phases = world.instances.list().map(({ status }) => status?.phase)
        return phases.sort().join() === 'Leased,Ready'
      })

    /** Runs the disruption, and checks the longest time without an answer through the Service and without a leader. */
    async function staysAvailable(what: string, disrupt: () => Promise<unknown>): Promise<void> {
      const done = new AbortController()
      const [answers, renewals] = [[Date.now()], [Date.now()]]
      let failures = 0
      const election = createInformer(world.client, LEASES, { namespace: NAMESPACE })
      election.on(({ object }) => object.spec?.holderIdentity && renewals.push(Date.now()))
      await election.start(done.signal)
      const probe = setInterval(() => {
        callApi({ ...api, signal: AbortSignal.timeout(RECOVERY_MS) }).then(
          () => answers.push(Date.now()),
          () => failures++,
        )
      }, 250)
      try {
        await disrupt()
        await leader()
      } finally {
        clearInterval(probe)
        done.abort()
      }
      const longestGap = (times: number[]) => Math.max(...times.map((time, at) => (times[at + 1] ?? Date.now()) - time))
      const gaps = [longestGap(answers), longestGap(renewals)]
      say(`${what}: at most ${gaps[0]} ms between answers (${failures} failed), ${gaps[1]} ms between renewals`)
      waits[`${what}: an answer`] = gaps[0]!
      // A force-deleted leader races the revocation of its token; if it loses, its Lease has to expire.
      if (!what.includes('force')) waits[`${what}: a leader`] = gaps[1]!
      expect(await held.kubectl(['get', 'configmap/my-work', '-o=name'])).toContain('my-work')
    }

    test('helm install gives two Ready replicas', async () => {
      notes = await step('2.')
      await replicas()
      await world.instances.start(stop.signal)
    })

    onOwnCluster('they are spread over the nodes', async () => {
      expect((await replicas()).map(({ spec }) => spec?.nodeName).sort()).toEqual(['node1', 'node2'])
      await world.host('cordon', 'node2')
    })

    test('the image is under 250 MB, read-only, not root, and without build tools', async () => {
      say(`image: ${statSync(images[0]).size / 1e6} MB`)
      expect(statSync(images[0]).size).toBeLessThan(250e6)
      const script = `id -u; which npm npx yarn cc make; find /opt -name tsc -o -name vitest; touch /tmp/x 2>&1 || true`
      const output = await world.host('exec', 'deployment/kobe', '--', 'sh', '-c', script)
      expect(output).toBe('65532\ntouch: /tmp/x: Read-only file system\n')
    })

    test('the commands of the guide and of the notes lead to a lease from outside', async () => {
      const [connect = '', pool = '', lease = '', ...more] = notes.match(/(?<=^ {4})\S.*/gm) ?? []
      expect(more).toEqual([])
      expect(onThisCluster(commandsUnder('helm.md', '3.')).trim()).toBe(connect)
      expect(commandsUnder('helm.md', '4.')).toContain(`\n${lease}\n`)
      const [, host] = await Promise.all([step('3.'), assignAddress()])
      const secret = await world.client.get(SECRETS, { namespace: NAMESPACE, name: 'kobe-admin' })
      const target: AdminTarget = JSON.parse(secretText(secret, 'config.json')!).targets.kobe
      api = { host, port: PORT, token: target.token, ca: target.ca_data }
      for (const pod of await replicas()) {
        await callApi({
          ...(await directly(pod)),
          name: host,
          checkServerIdentity: (_, cert) => checkServerIdentity(host, cert),
        })
      }
      expect(await step('4.')).toMatch(new RegExp(`${workerNodes()[0]} +Ready`))
      const { spec } = await world.pool('ci')
      await sh(pool)
      expect((await world.pool('ci')).spec).toEqual(spec)
    })

    test('kobe doctor finds the installation sound, through the operator and through the cluster', async () => {
      // A pool whose first member is slow to start has a warning for that long.
      await world.ready('ci')
      await eventually('nothing is found', 120_000, () => step('Check the installation'))
      expect(await sh('kobe doctor --kubeconfig "$KUBECONFIG"')).toContain('2 replicas are Ready')
    })

    test('a pod leases with its ServiceAccount, through the Service', async () => {
      expect(await step('5.')).toMatch(new RegExp(`server: "https://${SERVICE_NAME}(:${PORT})?/connect/lease-`))
      await world.host('delete', 'clusterpool/ci', '--wait=false')
    })

    test('a bootstrap job runs under the role and the restricted namespace; every replica serves the lease', async () => {
      await world.apply({
        apiVersion: 'kobe.kunobi.ninja/v1alpha1',
        kind: 'BootstrapConfig',
        metadata: { name: 'team', namespace: NAMESPACE },
        spec: { job: { image: 'localhost/kobe:next', runAsUser: 1000, command: CREATES_NAMESPACE } },
      })
      // The chart's CRDs have this namespace as a default, and those of a given cluster do not.
      const k3s = GIVEN_CLUSTER ? { namespace: MEMBERS } : {}
      await world.makePool('api', { ...API_ONLY, k3s, bootstraps: [{ name: 'team' }], diagnostics: { enabled: true } })
      held = await world.lease('api')
      await held.kubectl(['create', 'configmap', 'my-work'])
      for (const pod of await replicas()) {
        const to = await directly(pod)
        const { kubeconfig } = JSON.parse(await callApi({ ...to, path: `/v1/leases/${held.id}` }))
        const path = join(world.kobe.dir, 'direct.yaml')
        writeFileSync(path, kubeconfig.replace(SERVICE_NAME, `${to.host}:${to.port}`))
        const args = [`--tls-server-name=${SERVICE_NAME}`, 'get', 'namespaces']
        expect(await kubectl(path, args, { env: world.kobe.env })).toContain('bootstrapped')
      }
      await settled()
    })

    onOwnCluster('the leader is killed: a lease requested at that moment is bound, once', async () => {
      const { spec, status } = await leader()
      const [container] = JSON.stringify(status).match(/(?<=containerd:\/\/)\w+/)!
      const [idle] = world.members('api', 'Ready')
      let id = ''
      await staysAvailable('SIGKILL', async () => {
        await ctr(world.cluster, spec!.nodeName!, 'tasks', 'kill', '--signal=SIGKILL', container)
        const killedAt = Date.now()
        const retry = (options: object, body?: object) =>
          eventually('an answer', 60_000, async () => JSON.parse(await callApi({ ...api, ...options }, body)))
        id = (await retry({ method: 'POST', path: '/v1/leases' }, { profile: 'api' })).id
        expect(await retry({ path: `/v1/leases/${id}?wait=60s` })).toMatchObject({ cluster_name: idle!.metadata.name })
        say(`bound ${Date.now() - killedAt} ms after the kill`)
        waits['from SIGKILL to a bound lease'] = Date.now() - killedAt
      })
      const { items } = await world.client.list(CLUSTER_LEASES, { namespace: NAMESPACE })
      expect(items.filter((lease) => lease.spec.poolRef === 'api')).toHaveLength(2)
      await world.kobe.cliOk('release', id)
      await settled()
      expect(await world.objectsOf(idle!.metadata.name)).toEqual(new Map())
      for (const pod of await replicas()) {
        const to = await directly(pod)
        expect(await callApi({ ...to, path: `/v1/leases/${id}/diagnostics/bundle` })).toContain(id)
      }
    })

    onOwnCluster(
      'a pod is deleted and the node of the leader is drained, while cluster DNS is down: nothing changes',
      async () => {
        const before = await inventory()
        const dns = (port: number) =>
          world.host(
            '-n=kube-system',
            'patch',
            'endpointslice/kube-dns',
            '--type=json',
            '-p',
            JSON.stringify([{ op: 'replace', path: '/ports/0/port', value: port }]),
          )
        await dns(54)
        const onNode1 = (await replicas()).find(({ spec }) => spec?.nodeName === 'node1')!
        await staysAvailable('pod deleted', () => world.host('delete', 'pod', onNode1.metadata.name))
        await world.until('the leader is on node2', async () => {
          const { spec, metadata } = await leader()
          if (spec?.nodeName !== 'node2') await world.host('delete', 'pod', metadata.name)
          return spec?.nodeName === 'node2'
        })
        await staysAvailable('node drained', () => world.host('drain', 'node2'))
        const { metadata } = await leader()
        await staysAvailable('leader force-deleted', () => world.host('delete', 'pod', metadata.name, '--force'))
        await dns(53)
        expect(await inventory()).toEqual(before)
      },
    )

    onOwnCluster('an upgrade restores an outdated CRD', async () => {
      const crd = 'crd/clusterpools.kobe.kunobi.ninja'
      const path = '/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/diagnostics'
      await world.host('patch', crd, '--type=json', '-p', JSON.stringify([{ op: 'remove', path }]))
      await upgradeStep('Upgrade', { KOBE_TAG: KOBE_VERSION })
      const field = path.replace('/0', '[0]').replaceAll('/', '.')
      expect(await world.host('get', crd, `-o=jsonpath={${field}.type}`)).toBe('object')
    })

    test('an upgrade runs both versions side by side and rolls no pool', async () => {
      const before = await inventory()
      const pods = createInformer(world.client, PODS, { namespace: NAMESPACE, labelSelector: 'pod-template-hash' })
      let mostVersions = 0
      pods.on(() => {
        const versions = pods
          .list()
          .filter(isReady)
          .map(({ metadata }) => metadata.labels?.['pod-template-hash'])
        mostVersions = Math.max(mostVersions, new Set(versions).size)
      })
      await pods.start(stop.signal)
      await staysAvailable('upgrade', () => upgradeStep('Upgrade', { KOBE_TAG: 'next' }))
      expect(mostVersions).toBe(2)
      expect(await callApi({ ...api, path: '/v1/status' })).toContain('-next')
      // The new leader has planned the pool when it has observed an edit.
      await world.patchPool('api', { ttl: '3h' })
      await world.until('the pool is reconciled', async () => {
        const { metadata, status } = await world.pool('api')
        return status?.observedGeneration === metadata.generation
      })
      expect(await inventory()).toEqual(before)
    })

    test('a rollback changes no member either', async () => {
      const before = await inventory()
      await staysAvailable('rollback', () => upgradeStep('Roll back'))
      expect(await callApi({ ...api, path: '/v1/status' })).not.toContain('-next')
      expect(await inventory()).toEqual(before)
    })

    test('a version that renders members differently replaces the idle one only', async () => {
      const leased = await world.objectsOf(held.cluster_name)
      const [idle] = world.members('api', 'Ready')
      await upgradeStep('Upgrade', { KOBE_TAG: 'rerendered' })
      await world.until('the idle member is gone', () => !world.instances.get(NAMESPACE, idle!.metadata.name))
      await settled()
      expect(await world.objectsOf(held.cluster_name)).toEqual(leased)
    })

    test('an upgrade that would abandon members is refused', async () => {
      const args = ['upgrade', 'kobe', CHART, '--reuse-values', '--set=members.namespace=elsewhere']
      await expect(ownHelm(...args)).rejects.toThrow(`still runs in namespace ${MEMBERS}`)
    })

    test('helm uninstall says what stays, and a new install resumes from it', async () => {
      const before = await inventory()
      const said = await follow('uninstall.md', 'Uninstall')
      const crds = GIVEN_CLUSTER ? [] : ['[CustomResourceDefinition] clusterpools']
      for (const kept of [...crds, `[Namespace] ${MEMBERS}`, '[Secret] kobe-ca']) {
        expect(said).toContain(kept)
      }
      await world.until(
        'the admin policy is gone',
        async () => !/kobe-admin/.test(await world.host('get', 'accesspolicies')),
      )
      await sh(
        'helm install kobe deploy/chart -n kobe-system --wait --set image.repository=$KOBE_IMAGE,image.tag=rerendered',
      )
      const to = `--server=https://127.0.0.1:${(await directly(await leader())).port}/connect/${held.id}`
      expect(await held.kubectl([to, `--tls-server-name=${SERVICE_NAME}`, 'get', 'configmaps'])).toContain('my-work')
      expect(await inventory()).toEqual(before)
    })

    test('removing everything leaves nothing', async () => {
      stop.abort()
      await sh(commandsUnder('uninstall.md', 'Remove everything'))
      const kinds = 'crds,namespaces,clusterroles,clusterrolebindings,roles,rolebindings,configmaps'
      if (GIVEN_CLUSTER) {
        for (const label of ['app.kubernetes.io/instance=kobe', `kobe.kunobi.ninja/member-namespace=${NAMESPACE}`])
          expect(await world.host('get', kinds, '-A', '-o=name', `-l=${label}`)).toBe('')
      } else expect(await world.host('get', kinds, '-A', '-o=name')).not.toContain('kobe')
    })

    onOwnCluster('after every disruption, requests were answered and a replica led within 5 s', () => {
      expect(waits).not.toEqual({})
      expect(Object.entries(waits).filter(([, ms]) => ms >= RECOVERY_MS)).toEqual([])
    })
  },
)
