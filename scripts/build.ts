/**
 * Builds `dist`, and `dist-client` with the package that holds only the client. Both are written here, or in the folder given as the
 * argument. Neither needs another package.
 */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { buildDist } from './bundle/build-dist.ts'
import { chunksReachedFrom } from './bundle/bundle-package.ts'
import { declarationsOf, writeFiles } from './bundle/declarations.ts'
import { listLibraries } from './bundle/libraries.ts'

const ROOT = join(import.meta.dirname, '..')
const DIST = resolve(process.argv[2] ?? ROOT, 'dist')
const CLIENT = `${DIST}-client`
const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))

for (const folder of [DIST, CLIENT]) rmSync(folder, { recursive: true, force: true })
const [{ chunks, pageFiles }, [clientTypes = [], serverTypes = []]] = await Promise.all([
  buildDist(ROOT, DIST),
  declarationsOf(ROOT, ['client/index', 'embedded-kubernetes/standalone/index']),
])
writeFiles(DIST, [...clientTypes, ...serverTypes])
listLibraries(DIST, manifest, [...chunks.flatMap(({ moduleIds }) => moduleIds), ...pageFiles])

const client = {
  name: 'kobe-client',
  version: manifest.version,
  description: 'Leases Kubernetes clusters from Kobe, and calls its HTTP API.',
  license: manifest.license,
  type: 'module',
  engines: manifest.engines,
  exports: { '.': manifest.exports['./client'], './package.json': './package.json' },
}
const clientChunks = chunksReachedFrom('client/index.js', chunks)
const clientModules = clientChunks.flatMap(({ moduleIds }) => moduleIds)
for (const { fileName } of clientChunks) cpSync(join(DIST, fileName), join(CLIENT, 'dist', fileName))
writeFiles(join(CLIENT, 'dist'), clientTypes)
listLibraries(join(CLIENT, 'dist'), client, clientModules)
for (const file of ['LICENSE', 'NOTICE']) cpSync(join(ROOT, file), join(CLIENT, file))
writeFileSync(join(CLIENT, 'package.json'), `${JSON.stringify(client, null, 2)}\n`)
