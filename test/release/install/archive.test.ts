/** The archives and their install script, as an ordinary user who has no Node.js. Needs the npm registry. */
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { archiveName, buildArchive, INSTALL_SCRIPT } from '../../../scripts/archive/build-archive.ts'
import { KOBE_VERSION as VERSION } from '../../../src/version.ts'
import { installPackage } from '../../support/harness/built-package.ts'
import { blocksOf } from '../../support/harness/manual.ts'
import { needs } from '../../support/needs.ts'
import { KUBECTL, NODE, ok, ROOT, run } from '../../support/run.ts'

const TIMEOUT_MS = 900_000
const NOBODY = 65534
const NEXT = '99.0.0'
const ARCHIVE = archiveName(VERSION, 'linux-amd64')
const TOOLS = 'sh uname ldd mkdir mktemp cp mv ln rm rmdir tr grep wc cut head find tar gzip readlink sha256sum curl ls'

describe.runIf(needs('kubectl', 'root'))('an archive', { timeout: TIMEOUT_MS }, () => {
  let dir: string
  let home: string
  const asRoot = (script: string) => ok('sh', ['-ec', script], { cwd: home, timeoutMs: TIMEOUT_MS })
  const asUser = (script: string, path = `${home}/.local/bin:${dir}/tools`) => {
    const user = [`--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups']
    const env = ['env', '-i', `HOME=${home}`, `PATH=${path}`]
    return run('setpriv', [...user, ...env, 'sh', '-ec', script], { cwd: home, timeoutMs: TIMEOUT_MS })
  }

  async function succeeds(script: string, path?: string): Promise<string> {
    const { code, stdout, stderr } = await asUser(script, path)
    expect(code, stdout + stderr).toBe(0)
    return stdout
  }

  async function followGuide(section: string, path?: string): Promise<void> {
    const [commands, output] = blocksOf('docs/guides/install.md').filter(({ heading }) => heading === section)
    const printed = await succeeds(commands!.lines.join('\n'), path)
    expect(printed.replaceAll(home, '/home/ada').replace(/-\w{8}\./, '-1a2b3c4d.')).toBe(
      `${output!.lines.join('\n')}\n`,
    )
  }

  async function makeRelease(folder: string, version: string): Promise<void> {
    mkdirSync(join(home, folder))
    await asRoot(
      `cd ../node_modules; grep -rlF '"${VERSION}"' kobe/dist | xargs sed -i '/KOBE_VERSION =/s/${VERSION}/${version}/'`,
    )
    await asRoot(`tar -czf ../${version}.tgz -C ../node_modules --exclude dist-client kobe`)
    buildArchive(join(dir, `${version}.tgz`), version, 'linux-amd64', join(home, folder))
    await asRoot(`cd ${folder}; cp '${INSTALL_SCRIPT}' .; sha256sum * > SHA256SUMS`)
  }

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'kobe-archive-'))
    home = join(dir, 'a home')
    mkdirSync(home)
    cpSync(KUBECTL, join(dir, 'tools', 'kubectl'), { dereference: true })
    await asRoot(`for tool in ${TOOLS}; do ln -s "$(command -v $tool)" ../tools; done`)
    await installPackage(dir)
    await makeRelease('release', VERSION)
    await makeRelease('next', NEXT)
    await asRoot(`chmod 755 ..; chown -R ${NOBODY} .`)
  }, TIMEOUT_MS)
  afterAll(async () => {
    await asUser('kobe down --purge')
    rmSync(dir, { recursive: true, force: true })
  })

  test('installs from a folder with the license of Node.js, and runs a job', async () => {
    await followGuide('Install an archive', `${dir}/tools`)
    await followGuide('Check that it works')
    await succeeds('grep -q "Node.js contributors" .local/lib/kobe/*/node/LICENSE')
    expect(await succeeds('KUBECONFIG=none kubectl kobe --help')).toContain('kubectl kobe')
  })

  test("a command gets the user's own node, or none", async () => {
    const job = `kobe with-lease --local -- sh -c 'command -v node || echo none'`
    expect(await succeeds(job)).toBe('none\n')
    await succeeds('mkdir own; ln -s /bin/true own/node')
    expect(await succeeds(`PATH="$PATH:$HOME/own" ${job}`)).toBe(`${home}/own/node\n`)
  })

  test('serves an envtest suite', async () => {
    // One file stands for the compiled suite, because this user may not be able to read the clone.
    await asRoot(
      `cp '${NODE}' ../suite-runner; '${ROOT}/node_modules/.bin/rolldown' '${ROOT}/test/e2e/envtest/package.fixture.ts' -p node -d ../suite`,
    )
    expect(await asUser('kobe envtest -- ../suite-runner ../suite/package.fixture.js')).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('used 1 API server'),
    })
  })

  test.for([
    ['a damaged download', `head -c 999999 release/${ARCHIVE} > bad/${ARCHIVE}`, 'does not match its checksum'],
    ['a missing archive', '', 'could not be fetched'],
    [
      'a Kobe that does not start',
      `cd bad; tar -czf ${ARCHIVE} ./SHA256SUMS; sha256sum ${ARCHIVE} > SHA256SUMS`,
      'does not start',
    ],
    ['another system', 'ln -s /bin/echo bad/uname', 'supports Linux and macOS'],
  ])('refuses %s, and the installed version keeps working', async ([, prepare, words]) => {
    await succeeds(`rm -rf bad; mkdir bad; cp release/SHA256SUMS bad\n${prepare}`)
    const result = await asUser('PATH="$HOME/bad:$PATH" sh release/install.sh bad')
    expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining(words!) })
    expect(await succeeds('kobe --version; ls -A .local/lib/kobe | wc -l')).toBe(`${VERSION}\n1\n`)
  })

  test('does not overwrite another program of its name', async () => {
    const result = await asUser(
      'mkdir -p other/bin; echo mine > other/bin/kobe; sh release/install.sh --prefix other release',
    )
    expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining('another installation') })
    expect(readFileSync(join(home, 'other/bin/kobe'), 'utf8')).toBe('mine\n')
  })

  test('a lease keeps working while another version is installed from a URL, and after a restart', async () => {
    await using server = createServer(({ url = '' }, response) => response.end(readFileSync(join(home, 'next', url))))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const kubectl = 'kubectl --kubeconfig lease.yaml'
    await succeeds('kobe up --detach --http-port 0 --https-port 0; kobe lease ci-small --kubeconfig lease.yaml')
    const installed = await succeeds(`sh next/install.sh http://127.0.0.1:${(server.address() as AddressInfo).port}/`)
    expect(installed).toContain('A Kobe that is running keeps its version')
    expect(await succeeds('kobe --version')).toBe(`${NEXT}\n`)
    // A member loads its simulation only now.
    await succeeds(`${kubectl} create deployment web --image web; ${kubectl} rollout status deployment web`)
    await succeeds(`kobe down; kobe up --detach; ${kubectl} get deployment web`)
  })

  test('is removed only when it has stopped', async () => {
    expect(await asUser('sh release/install.sh --uninstall')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('still running'),
    })
    await succeeds('kobe down')
    await followGuide('Remove Kobe')
    expect(await succeeds('find .local/bin .local/lib -mindepth 1; ls -d .kobe')).toBe('.kobe\n')
  })
})
