/** The Dockerfile runs this file alone, to install Helm. The wget of busybox cannot tunnel HTTPS through a proxy. */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

async function download(url: string): Promise<Buffer> {
  const response = await fetch(url)
  if (!response.ok) throw new Error(`the server answered with status ${response.status}`)
  return Buffer.from(await response.arrayBuffer())
}

async function install(version: string, mirror: string, folder: string): Promise<void> {
  const platform = `linux-${process.arch.replace('x64', 'amd64')}`
  const url = `${mirror.replace(/\/+$/, '')}/helm-v${version}-${platform}.tar.gz`
  const [archive, checksum] = await Promise.all([download(url), download(`${url}.sha256sum`)])
  if (!checksum.toString().startsWith(hash('sha256', archive)))
    throw new Error('the archive does not match its checksum')
  const program = execFileSync('tar', ['-xzOf', '-', `${platform}/helm`], { input: archive, maxBuffer: 1 << 30 })
  writeFileSync(join(folder, 'helm'), program, { mode: 0o755 })
}

const [version = '', mirror = '', folder = ''] = process.argv.slice(2)
if (version !== 'none')
  await install(version, mirror, folder).catch((error: Error) => {
    console.error(`Helm ${version} could not be installed: ${error.cause ?? error.message}`)
    console.error('Set the build argument HTTPS_PROXY or HELM_MIRROR, or leave Helm out with HELM_VERSION=none.')
    process.exitCode = 1
  })
