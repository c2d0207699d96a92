/** `npm run release`, and the main job from each of its files. Needs the npm registry. */

import { copyFileSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Component } from '../../../scripts/bundle/libraries.ts'
import { buildInputs } from '../../../scripts/node-image/build-inputs.ts'
import { NODE_IMAGE_FILE } from '../../../src/backends/embedded/container-engine/node-image.ts'
import { KOBE_VERSION as VERSION } from '../../../src/version.ts'
import { startEngineWorld } from '../../support/harness/engine-world.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { KUBECTL, ok, ROOT } from '../../support/run.ts'

const TIMEOUT_MS = 1_200_000
const [PACKAGE, CLIENT] = [`kobe-${VERSION}.tgz`, `kobe-client-${VERSION}.tgz`]
const [CHART, IMAGE, BOM] = [`helm-chart-${VERSION}.tgz`, `kobe-image-${VERSION}.tar`, `kobe-${VERSION}.cdx.json`]
const ARCHIVES = [
  'linux-amd64.tar.gz',
  'linux-arm64.tar.gz',
  'darwin-amd64.tar.gz',
  'darwin-arm64.tar.gz',
  'windows-amd64.zip',
].map((end) => `kobe-${VERSION}-${end}`)
const MAIN_JOB = `kobe with-lease --local -- sh -c 'kubectl create deployment web --image web && kubectl rollout status deployment web'`

describe.runIf(needs('kubectl', 'root', 'docker'))('a release', { timeout: TIMEOUT_MS }, () => {
  let project: TestKobe
  let folder: string
  const read = (path: string) => JSON.parse(readFileSync(join(project.dir, path), 'utf8'))

  beforeAll(async () => {
    project = createTestKobe()
    folder = join(project.dir, 'release')
    await ok('npm', ['run', 'release', '--', '--output', folder], {
      cwd: ROOT,
      env: { ...process.env, KOBE_KUBERNETES_MIRROR: join(buildInputs(), 'mirror') },
      timeoutMs: TIMEOUT_MS,
    })
  }, TIMEOUT_MS)
  afterAll(() => project.dispose())

  test('has a checksum for every file', async () => {
    const checked = (await shellOk(project, 'cd release; sha256sum --check SHA256SUMS')).match(/^\S+(?=: OK$)/gm)
    expect(checked).toEqual([PACKAGE, CLIENT, CHART, IMAGE, ...ARCHIVES, NODE_IMAGE_FILE, 'install.sh', BOM])
    expect(readdirSync(folder).sort()).toEqual([...checked!, 'SHA256SUMS'].sort())
  })

  test('its bill of materials has the files, and their libraries in the locked versions', () => {
    const files: Required<Component>[] = read(`release/${BOM}`).components
    const sums = files.map(({ name, hashes }) => `${hashes[0]?.content}  ${name}\n`).join('')
    expect(readFileSync(join(folder, 'SHA256SUMS'), 'utf8')).toContain(sums)
    const { packages } = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8'))
    const purl = (name: string) => `pkg:npm/${name}@${packages[`node_modules/${name}`].version}`
    const holding = (name: string) =>
      files
        .filter(({ components }) => components.some((library) => library.purl === purl(name)))
        .map((file) => file.name)
    expect(holding('find-my-way')).toEqual([PACKAGE, IMAGE, ...ARCHIVES])
    expect(holding('ssh2')).toEqual([PACKAGE, CLIENT, IMAGE, ...ARCHIVES])
    expect(files.filter(({ components }) => components[0]?.name === 'node').map(({ name }) => name)).toEqual(ARCHIVES)
    expect(holding('vitest')).toEqual([])
    const ofNode = files.find(({ name }) => name === NODE_IMAGE_FILE)?.components ?? []
    expect(ofNode.map(({ name }) => name)).toEqual(expect.arrayContaining(['containerd', 'kubernetes', 'node']))
    expect(ofNode.filter(({ licenses }) => !licenses?.length)).toEqual([])
  })

  test('the chart names the image of its version', async () => {
    const manifests = await shellOk(
      project,
      `helm template kobe release/${CHART} --set image.repository=localhost/kobe`,
    )
    expect(manifests).toContain(`localhost/kobe:${VERSION}`)
  })

  test('the tarballs install without a registry, and the client leases from the package', async () => {
    const install = `echo {} > package.json; npm install ./release/${PACKAGE} ./release/${CLIENT}`
    await shellOk(project, install, {
      npm_config_offline: 'true',
      npm_config_audit: 'false',
      npm_config_update_notifier: 'false',
    })
    expect(read('node_modules/kobe-client/package.json').version).toBe(VERSION)

    const kobe = createTestKobe({ root: join(project.dir, 'node_modules', 'kobe') })
    try {
      expect(await kobe.cliOk('--version')).toBe(`${VERSION}\n`)
      await kobe.up([])
      const program = join(project.dir, 'lease.mjs')
      await shellOk(project, `sed s,kobe/client,kobe-client, node_modules/kobe/examples/lease-cluster.mjs > ${program}`)
      expect(await shellOk(kobe, `node ${program}`)).toContain('kube-system')
    } finally {
      await kobe.dispose()
    }
  })

  test('the install script installs an archive that runs the main job', async () => {
    await shellOk(project, 'sh release/install.sh --prefix installed release')
    expect(await shellOk(project, `installed/bin/${MAIN_JOB}`)).toContain('successfully rolled out')
  })

  test('an installed Kobe loads the node image from its release', async () => {
    await using world = await startEngineWorld('docker', [folder])
    await world.sh(`sh ${folder}/install.sh --prefix installed ${folder}`)
    expect(await world.sh('installed/bin/kobe with-lease --local --containers -- kubectl get nodes')).toContain(
      ' Ready',
    )
  })

  test('the image runs the main job, as its user', async () => {
    await shellOk(project, `mkdir image root; tar -xf release/${IMAGE} -C image`)
    const [{ Config, Layers, RepoTags }] = read('image/manifest.json')
    expect(RepoTags).toEqual([`localhost/kobe:${VERSION}`])
    const { User, Env } = read(`image/${Config}`).config
    await shellOk(project, `tar -xf image/${Layers[0]} -C root; chmod 755 root; mkdir -p root/proc root/dev`)
    copyFileSync(KUBECTL, join(project.dir, 'root/usr/local/bin/kubectl'))
    const mounts = 'mount -t proc proc root/proc; mount --rbind /dev root/dev'
    const inside = `exec chroot --userspec=${User} root /bin/env -i ${Env.join(' ')} ${MAIN_JOB}`
    const args = ['--mount', '--pid', '--fork', '--kill-child', 'sh', '-ec', `${mounts}; ${inside}`]
    expect(await ok('unshare', args, { cwd: project.dir, timeoutMs: 300_000 })).toContain('successfully rolled out')
  })
})
