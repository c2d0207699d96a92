/** The ways in which an image gets into a k3s member. They share the member of k3s-template.test.ts. */
import { execFileSync } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { describe, expect, test } from 'vitest'
import { packImage } from '../../../../scripts/assets/image-archive.ts'
import { startRegistry } from '../../../support/fakes/image-registry.ts'
import { ownName, workerNodes } from '../../../support/harness/given-cluster.ts'
import {
  K3S_STEP_MS,
  type K3sLease,
  type K3sWorld,
  k3sTemplate,
  NAMESPACE,
} from '../../../support/harness/k3s-world.ts'
import { NODE, ROOT, run } from '../../../support/run.ts'

const POLL = { timeout: K3S_STEP_MS, interval: 500 }
const ours = (kind: string, name: string, rest: object) => ({
  apiVersion: kind === 'Secret' || kind === 'Pod' ? 'v1' : 'kobe.kunobi.ninja/v1alpha1',
  kind,
  metadata: { name, namespace: NAMESPACE },
  ...rest,
})

/** Repacks an archive of `packImage` in the OCI image layout, as Buildah writes it. */
function asOciArchive(archive: string, name: string): string {
  const layout = `${archive}.oci`
  mkdirSync(join(layout, 'blobs/sha256'), { recursive: true })
  const blob = (type: string, content: Buffer) => {
    const digest = createHash('sha256').update(content).digest('hex')
    writeFileSync(join(layout, 'blobs/sha256', digest), content)
    return { mediaType: `application/vnd.oci.image.${type}`, digest: `sha256:${digest}`, size: content.length }
  }
  const part = (file: string) => execFileSync('tar', ['-xOf', archive, file], { maxBuffer: 1 << 28 })
  const config = blob('config.v1+json', part('config.json'))
  const manifest = { schemaVersion: 2, config, layers: [blob('layer.v1.tar', part('layer.tar'))] }
  const annotations = { 'org.opencontainers.image.ref.name': name }
  const manifests = [{ ...blob('manifest.v1+json', Buffer.from(JSON.stringify(manifest))), annotations }]
  writeFileSync(join(layout, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests }))
  writeFileSync(join(layout, 'oci-layout'), JSON.stringify({ imageLayoutVersion: '1.0.0' }))
  execFileSync('tar', ['-C', layout, '-cf', `${layout}.tar`, 'blobs', 'index.json', 'oci-layout'])
  return `${layout}.tar`
}

export type ImageSources = Awaited<ReturnType<typeof prepareImageSources>>

/** Starts a registry, and puts an archive on the first host node. `k3s` and `registryMirrors` make a pool use them. */
export async function prepareImageSources(world: K3sWorld) {
  const [nodeName] = workerNodes()
  const { image, imagePullPolicy } = k3sTemplate().k3s
  const hostPath = `/var/lib/${ownName('archives')}`
  const container = {
    name: 'shell',
    image: `${image}:${k3sTemplate().cluster.version.replace('+', '-')}`,
    imagePullPolicy,
    command: ['sleep', '3600'],
    volumeMounts: [{ name: 'archives', mountPath: '/archives' }],
  }
  const volumes = [{ name: 'archives', hostPath: { path: hostPath, type: 'DirectoryOrCreate' } }]
  const spec = { nodeName, terminationGracePeriodSeconds: 1, containers: [container], volumes }
  await world.host('wait', '--for=create', 'serviceaccount/default', '--timeout=5m')
  await world.apply(ours('Pod', 'shell', { spec }))
  await world.host('wait', 'pod/shell', '--for=condition=Ready', '--timeout=5m')
  // The k3s image has a static busybox.
  const busybox = await world.host('exec', 'shell', '--', 'base64', '/bin/busybox')

  /** Returns the archive of an image that prints the text, and keeps running. */
  function pack(name: string | string[], text: string, fillerBytes = 0): string {
    const files = join(world.kobe.dir, text)
    mkdirSync(files)
    writeFileSync(join(files, 'busybox'), busybox, { encoding: 'base64', mode: 0o755 })
    for (const applet of ['sh', 'sleep']) symlinkSync('busybox', join(files, applet))
    writeFileSync(join(files, 'filler'), randomBytes(fillerBytes))
    const Entrypoint = ['/sh', '-c', `trap exit TERM; echo ${text}; /sleep 3600 & wait`]
    packImage({ files, archive: `${files}.tar`, name, config: { Entrypoint } })
    return `${files}.tar`
  }

  await world.host('cp', pack('example.test/archived:1', 'archived'), 'shell:/archives/images.tar')
  const nodeAddress = await world.host('get', 'pod/shell', '-o=jsonpath={.status.hostIP}')
  await world.host('delete', 'pod/shell', '--wait=false')
  const registry = await startRegistry(pack('example.test/any:1', 'mirrored'), nodeAddress)
  await world.apply(ours('Secret', 'mirror', { stringData: { ...registry.login, 'ca.crt': registry.ca } }))
  return {
    pack,
    registry,
    k3s: { registries: [{ host: registry.host, secretRef: 'mirror' }], imageArchives: { hostPath } },
    registryMirrors: { 'registry.example': [`https://${registry.host}`] },
  }
}

export function imageTests(context: () => { world: K3sWorld; lease: K3sLease; sources: ImageSources }): void {
  /** Runs a Deployment with one pod on each node, and returns what they print. */
  async function outputOf(name: string, image: string, imagePullPolicy = 'Never'): Promise<string> {
    const { lease } = context()
    const labels = { app: name }
    const apart = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: labels } }
    const pod = {
      tolerations: [{ operator: 'Exists' }],
      affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [apart] } },
      containers: [{ name, image, imagePullPolicy }],
    }
    const spec = { replicas: 2, selector: apart.labelSelector, template: { metadata: { labels }, spec: pod } }
    const input = JSON.stringify({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name }, spec })
    await lease.kubectl(['create', '-f', '-'], { input })
    await lease.kubectl(['rollout', 'status', `deployment/${name}`])
    const logs = () => lease.kubectl(['logs', `-l=app=${name}`])
    await expect.poll(logs, POLL).toMatch(/\n.*\n/)
    const output = await logs()
    await lease.kubectl(['delete', `deployment/${name}`])
    return output
  }

  test('pulls through a mirror with the login and the CA of a Secret, which no ConfigMap holds', async () => {
    expect(await outputOf('mirrored', 'registry.example/app:1', 'Always')).toBe('mirrored\nmirrored\n')
    expect(await context().world.host('get', 'configmaps,statefulsets', '-o=json')).not.toContain('#password')
  })

  test('has the images of the archives in a volume on every node, without a registry', async () => {
    expect(await outputOf('archived', 'example.test/archived:1')).toBe('archived\narchived\n')
  })

  describe('kobe load', () => {
    const IMAGE = 'example.test/loaded:dev'
    const load = (lease: string, archive: string, { stdin = '/dev/null', env = {} } = {}) => {
      const { kobe } = context().world
      const command = [NODE, join(ROOT, 'bin', 'kobe.js'), 'load', lease, archive]
      const options = { cwd: kobe.dir, env: { ...kobe.env, ...env }, timeoutMs: K3S_STEP_MS }
      return run('sh', ['-c', 'cat "$0" | "$@"', stdin, ...command], options)
    }

    test('brings an image to every node, where a Deployment runs it', async () => {
      const { lease, sources } = context()
      const result = await load(lease.id, sources.pack(IMAGE, 'first', 20 << 20))
      expect(result).toMatchObject({ code: 0, stdout: `${IMAGE} loaded on 2 nodes\n` })
      expect(await outputOf('first', IMAGE)).toBe('first\nfirst\n')
    })

    test('replaces it with a compressed one from standard input', async () => {
      const { lease, sources } = context()
      const stdin = sources.pack(IMAGE, 'second')
      writeFileSync(stdin, gzipSync(readFileSync(stdin)))
      expect(await load(lease.id, '-', { stdin })).toMatchObject({ code: 0, stdout: expect.stringContaining(IMAGE) })
      expect(await outputOf('second', IMAGE)).toBe('second\nsecond\n')
    })

    test('completes the short name of an OCI archive, so that pods find the image', async () => {
      const { lease, sources } = context()
      const result = await load(lease.id, asOciArchive(sources.pack(IMAGE, 'oci'), 'short:dev'))
      expect(result).toMatchObject({ code: 0, stdout: 'docker.io/library/short:dev loaded on 2 nodes\n' })
      expect(await outputOf('oci', 'short:dev')).toBe('oci\noci\n')
    })

    test('fails for an archive without a name', async () => {
      const { lease, sources } = context()
      const result = await load(lease.id, sources.pack([], 'unnamed'))
      expect(result).toMatchObject({ stdout: '', stderr: expect.stringContaining('gives its images no name') })
      expect(result.code).not.toBe(0)
    })

    test('fails for an archive that is cut short, and leaves no pod behind', async () => {
      const { lease, sources } = context()
      const archive = sources.pack(IMAGE, 'cut')
      writeFileSync(archive, readFileSync(archive).subarray(0, 500_000))
      const stderr = expect.stringMatching(/cannot load the archive on node pool-full-1-.*unexpected EOF/s)
      expect(await load(lease.id, archive)).toMatchObject({ code: 1, stdout: '', stderr })
      await expect.poll(() => lease.kubectl(['get', 'pods', '-A']), POLL).not.toContain('kobe-load')
    })

    test("is refused for somebody else's lease", async () => {
      const { world, lease } = context()
      const token = randomBytes(32).toString('hex')
      const rules = [{ pools: ['*'], maxTtl: '1h', maxConcurrentLeases: 1, leases: ['view', 'release'] }]
      await world.apply(
        ours('Secret', 'other', { stringData: { token } }),
        ours('AccessPolicy', 'other', { spec: { auth: { token: { secretRef: 'other' } }, identity: 'other', rules } }),
      )
      const env = { KOBE_ENDPOINT: world.httpUrl(), KOBE_TOKEN: token }
      // A token that Kobe does not know yet gives the same exit code.
      const stderr = expect.stringContaining(`you may not use the cluster of ${lease.id}`)
      await expect.poll(() => load(lease.id, 'first.tar', { env }), POLL).toMatchObject({ code: 3, stderr })
    })

    test('is refused for a lease of another backend', async () => {
      const { world } = context()
      const spec = { size: 1, maxClusters: 1, backend: { type: 'embedded' }, cluster: { version: 'v1.34.3' } }
      await world.apply(ours('ClusterPool', 'light', { spec }))
      const { id } = await world.lease('light')
      const stderr = expect.stringContaining('only members of the backend k3s')
      expect(await load(id, 'first.tar')).toMatchObject({ code: 11, stderr })
      await world.host('delete', 'clusterpool/light', `clusterlease/${id}`, '--wait=false')
    })
  })
}
