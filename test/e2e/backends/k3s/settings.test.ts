/** What the k3s backend makes of a pool's settings before any pod runs. */
import { afterAll, describe, expect, test } from 'vitest'
import { STATEFUL_SETS } from '../../../../src/api/builtin/apps.ts'
import { EVENTS, SECRETS } from '../../../../src/api/builtin/core.ts'
import { Annotation } from '../../../../src/api/v1alpha1/labels.ts'
import type { MemberTarget } from '../../../../src/backends/backend.ts'
import { secretValue } from '../../../../src/backends/parts/pods/member.ts'
import { systemClock } from '../../../../src/kube/clock.ts'
import { cluster, k3s, namespace, startK3sBackend } from '../../../support/harness/k3s-backend.ts'

const { client, backend, open, member, objectsOf, stop } = await startK3sBackend()
afterAll(stop)

const having = (settings: object, template: object = {}): MemberTarget =>
  member({ backend: { type: 'k3s', k3s: { ...k3s, ...settings } }, cluster: { ...cluster, ...template } })
const serverOf = ({ name }: MemberTarget) => client.get(STATEFUL_SETS, { namespace, name: `${name}-server` })
const refusalOf = (target: MemberTarget): string => JSON.stringify(backend.unsupported?.(target))

describe('a k3s pool', () => {
  test('is refused when its pod range has fewer /24s than it has nodes', () => {
    const small = { clusterCidr: '10.248.0.0/24' }
    expect(refusalOf(having(small, { agents: 1 }))).toMatch(/clusterCidr.*2 nodes in 10.248.0.0\/24/)
    expect(refusalOf(having({}, { agents: 16 }))).toContain('17 nodes')
    const serverArgs = ['--kube-controller-manager-arg=node-cidr-mask-size=26']
    for (const fits of [having(small), having({}, { agents: 15 }), having(small, { agents: 1, serverArgs })]) {
      expect(refusalOf(fits)).toBe('[]')
    }
  })

  test('is refused for a password in the URL of a mirror, without repeating it', () => {
    const refusal = refusalOf(having({}, { registryMirrors: { 'docker.io': ['https://ci:SECRET@mirror.example'] } }))
    expect(refusal).toContain('spec.backend.k3s.registries')
    expect(refusal).not.toContain('SECRET')
  })

  test('keeps a member that has run although its settings are refused now', async () => {
    const target = having({})
    await backend.ensure(target)
    const before = await objectsOf(target)
    const { backend: small } = having({ clusterCidr: '10.248.0.0/25' })
    expect((await backend.ensure({ ...target, backend: small, creationManifest: [] })).state).toBe('Provisioning')
    expect(await objectsOf(target)).toEqual(before)
  })

  test('takes a version of Kubernetes for its first release of k3s, and refuses a minor version', async () => {
    const imageOf = async (target: MemberTarget) => {
      await backend.ensure(target)
      return (await serverOf(target)).spec.template?.spec?.containers[0]?.image
    }
    expect(await imageOf(having({}, { version: 'v1.34.3' }))).toBe('docker.io/rancher/k3s:v1.34.3-k3s1')
    expect(await imageOf(having({ image: 'example.test/own' }, { version: 'v1.34.3' }))).toBe(
      'example.test/own:v1.34.3',
    )
    expect(refusalOf(having({}, { version: '1.34' }))).toContain('such as v1.34.3+k3s1')
  })

  test('does not wait for DNS when every node has a taint that CoreDNS does not tolerate', () => {
    const gates = (key: string, agents = 0) =>
      backend.defaultGates({ ...cluster, agents, taints: [{ key, effect: 'NoSchedule' }] }).map(({ type }) => type)
    expect(gates('dedicated')).not.toContain('DNSHealthy')
    expect(gates('dedicated', 1)).toContain('DNSHealthy')
    expect(gates('CriticalAddonsOnly')).toContain('DNSHealthy')
  })

  test("waits for a registry's Secret, and takes only that registry's login from a pull secret", async () => {
    const target = having({ registries: [{ host: 'docker.io', secretRef: 'pull' }] })
    expect(await backend.ensure(target)).toMatchObject({
      state: 'Unschedulable',
      message: expect.stringContaining('Secret members/pull for registry docker.io does not exist'),
    })
    const auths = { 'https://index.docker.io/v1/': { auth: 'aHVi' }, 'other.example': { auth: 'b3RoZXI=' } }
    const stringData = { '.dockerconfigjson': JSON.stringify({ auths }) }
    await client.create(SECRETS, { metadata: { namespace, name: 'pull' }, stringData })
    expect((await backend.ensure(target)).state).toBe('Provisioning')
    const secret = await client.get(SECRETS, { namespace, name: `${target.name}-registries` })
    const { configs } = JSON.parse(secretValue(secret, 'registries.yaml'))
    expect(configs).toEqual({ 'registry-1.docker.io': { auth: { auth: 'aHVi' } } })
  })

  test('retries a pod that the host refuses at growing intervals, up to four minutes', async () => {
    const target = having({})
    await backend.ensure(target)
    const { uid, name, creationTimestamp = '' } = (await serverOf(target)).metadata
    await client.create(EVENTS, {
      metadata: { namespace, name: 'refused' },
      involvedObject: { kind: 'StatefulSet', namespace, name, uid },
      reason: 'FailedCreate',
      message: 'exceeded quota',
    })
    const created = Date.parse(creationTimestamp)
    const retries = new Set<number>()
    for (const seconds of [15, 29, 30, 45, 60, 75, 120, 135, 240, 255, 480, 719, 720]) {
      // A new operator each time, so that its cache has the last retry.
      const later = open({}, Object.assign(Object.create(systemClock), { now: () => created + seconds * 1000 }))
      expect((await later.ensure(target)).message).toContain('exceeded quota')
      await later.close()
      retries.add(
        (Date.parse((await serverOf(target)).metadata.annotations?.[Annotation.retriedAt] ?? '') - created) / 1000,
      )
    }
    expect([...retries]).toEqual([15, 30, 60, 120, 240, 480, 720])
  })
})
