/** `npm run release`: builds the files of a release, for the version in package.json. It publishes nothing. */

import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  copyFileSync,
  createReadStream,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { NODE_IMAGE_FILE } from '../src/backends/embedded/container-engine/node-image.ts'
import { errorMessage } from '../src/base/error-message.ts'
import { archiveName, buildArchive, INSTALL_SCRIPT, PLATFORMS, runtimeComponent } from './archive/build-archive.ts'
import { ensureKubectl } from './assets/kubectl.ts'
import { BOM_FILE, type Component, renderBom } from './bundle/libraries.ts'
import { removeScripts } from './bundle/remove-scripts.ts'
import { PACKAGE_VERSION as version, versionFiles } from './generate/version-files.ts'
import { buildImage } from './image/build-image.ts'
import { LOCAL_BASE } from './image/local-base.ts'
import { buildNodeImage } from './node-image/build-node-image.ts'

const ROOT = join(import.meta.dirname, '..')
const FILES = {
  package: `kobe-${version}.tgz`,
  client: `kobe-client-${version}.tgz`,
  // Helm would name it like the package.
  chart: `helm-chart-${version}.tgz`,
  image: `kobe-image-${version}.tar`,
  nodeImage: NODE_IMAGE_FILE,
  ...Object.fromEntries(PLATFORMS.map((platform) => [platform, archiveName(version, platform)])),
  script: 'install.sh',
  bom: `kobe-${version}.cdx.json`,
  sums: 'SHA256SUMS',
}
const OPTIONS = {
  base: { type: 'string' },
  output: { type: 'string', default: `.cache/release/${version}` },
  help: { type: 'boolean', short: 'h' },
} as const

const HELP = `Builds the two tarballs, the chart, the two images and the archives with Node.js, with checksums and a bill of materials.
Needs Debian, root and micromamba. It downloads the node image's Kubernetes, from KOBE_KUBERNETES_MIRROR if that is set.

  --base IMAGE     the image's base, such as docker.io/library/node:26-alpine (default: one packed from this machine, for tests)
  --output FOLDER  default: ${OPTIONS.output.default}`

function run(program: string, ...args: string[]): void {
  execFileSync(program, args, { cwd: ROOT, stdio: ['ignore', 'ignore', 'inherit'] })
}

async function requireOneVersion(): Promise<void> {
  for (const [path, text] of await versionFiles.run())
    if (readFileSync(join(ROOT, path), 'utf8') !== text)
      throw new Error(`${path} does not have the version of package.json, ${version}. Run \`npm run generate\``)
}

async function build(output: string, base: string | undefined): Promise<void> {
  const tools = ensureKubectl(ROOT)
  if (!('helm' in tools && existsSync(tools.helm)))
    throw new Error('the chart needs Helm: put helm and kubectl on the PATH')
  buildImage({ context: ROOT, base, tag: `localhost/kobe:${version}`, archive: join(output, FILES.image) })
  run(tools.helm, 'package', 'deploy/chart', '--destination', output)
  renameSync(join(output, `kobe-${version}.tgz`), join(output, FILES.chart))
  run(process.execPath, 'scripts/build.ts')
  run('npm', 'pack', '--ignore-scripts', '--loglevel=error', '--pack-destination', output, '.', './dist-client')
  await removeScripts(join(output, FILES.package))
  for (const platform of PLATFORMS) buildArchive(join(output, FILES.package), version, platform, output)
  copyFileSync(INSTALL_SCRIPT, join(output, FILES.script))
}

/** It never comes from the cache, so it has Debian's latest fixes. Returns its packages. */
async function packNodeImage(output: string): Promise<Component[]> {
  const archive = join(output, FILES.nodeImage.replace(/\.gz$/, ''))
  const packages = await buildNodeImage(archive)
  run('gzip', '--no-name', archive)
  return packages
}

async function sha256(path: string): Promise<string> {
  const hash = createHash('sha256')
  for await (const part of createReadStream(path)) hash.update(part)
  return hash.digest('hex')
}

async function describeFiles(output: string, base: string | undefined, nodePackages: Component[]): Promise<void> {
  const librariesIn = (dist: string): Component[] =>
    JSON.parse(readFileSync(join(ROOT, dist, BOM_FILE), 'utf8')).components
  const contents: Record<string, Component[]> = {
    [FILES.package]: librariesIn('dist'),
    [FILES.client]: librariesIn('dist-client/dist'),
    [FILES.chart]: [],
    [FILES.image]: [{ type: 'container', name: base ?? LOCAL_BASE }, ...librariesIn('dist')],
    ...Object.fromEntries(
      PLATFORMS.map((one) => [archiveName(version, one), [runtimeComponent(one), ...librariesIn('dist')]]),
    ),
    [FILES.nodeImage]: nodePackages,
    [FILES.script]: [],
  }
  const files: Component[] = []
  const sums: string[] = []
  const sum = async (name: string): Promise<string> => {
    const digest = await sha256(join(output, name))
    sums.push(`${digest}  ${name}\n`)
    return digest
  }
  for (const [name, components] of Object.entries(contents))
    files.push({ type: 'file', name, version, hashes: [{ alg: 'SHA-256', content: await sum(name) }], components })
  writeFileSync(join(output, FILES.bom), renderBom({ type: 'application', name: 'kobe', version }, files))
  await sum(FILES.bom)
  writeFileSync(join(output, FILES.sums), sums.join(''))
}

try {
  const { base, output, help } = parseArgs({ options: OPTIONS }).values
  if (help) console.log(HELP)
  else {
    await requireOneVersion()
    const folder = resolve(output)
    mkdirSync(folder, { recursive: true })
    // A run that fails must not leave the checksums of an earlier one.
    for (const name of Object.values(FILES)) rmSync(join(folder, name), { force: true })
    await build(folder, base)
    await describeFiles(folder, base, await packNodeImage(folder))
    console.log([`Kobe ${version} is in ${output}:`, ...Object.values(FILES)].join('\n  '))
    if (base === undefined) console.log('The image has the base for tests. For one that you distribute, pass --base.')
  }
} catch (error) {
  console.error(errorMessage(error))
  process.exitCode = 1
}
