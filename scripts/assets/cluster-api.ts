/** Builds the managers of Cluster API from the Go module test/assets/cluster-api into the shared cache, with their manifests. */
import { execFileSync, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { parseAllDocuments } from 'yaml'
import { sharedCache } from './cache.ts'

const SOURCE = join(import.meta.dirname, '..', '..', 'test', 'assets', 'cluster-api')

const PACKAGES = {
  core: 'core',
  'kubeadm-bootstrap': 'bootstrap/kubeadm',
  'kubeadm-control-plane': 'controlplane/kubeadm',
  'in-memory': 'test/infrastructure/docker',
} as const

export type ManagerName = keyof typeof PACKAGES

/** Optimisation and debug information would only make the build longer. */
const FLAGS = ['-trimpath', '-tags', 'disable_grpc_modules', '-gcflags', 'all=-N -l -dwarf=false', '-ldflags', '-s -w']

function outputDir(): string {
  const digest = createHash('sha256').update(readFileSync(join(SOURCE, 'go.mod')))
  return sharedCache(`cluster-api-${digest.digest('hex').slice(0, 12)}`)
}

/** The folder that holds each program and, in `<program>.json`, its CRDs and webhooks. Undefined if they are not built. */
export const clusterApiDir = (): string | undefined => (existsSync(outputDir()) ? outputDir() : undefined)

/** @throws Error if the build fails */
export function ensureClusterApi(): string | { readonly skipped: string } {
  const dir = outputDir()
  if (existsSync(dir)) return dir
  if (spawnSync('go', ['version']).status !== 0) return { skipped: 'building Cluster API needs Go on the PATH' }
  console.error('Building Cluster API, once for this machine. This takes about 11 minutes of CPU.')
  mkdirSync(dirname(dir), { recursive: true })
  const work = mkdtempSync(`${dir}-`)
  try {
    for (const [name, path] of Object.entries(PACKAGES)) build(`sigs.k8s.io/cluster-api/${path}`, join(work, name))
    // Another process may have finished first.
    if (!existsSync(dir)) renameSync(work, dir)
    return dir
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}

function build(goPackage: string, program: string): void {
  const options = { cwd: SOURCE, env: { ...process.env, CGO_ENABLED: '0' } }
  execFileSync('go', ['build', ...FLAGS, '-o', program, goPackage], { ...options, stdio: 'inherit' })
  const folder = execFileSync('go', ['list', '-f', '{{.Dir}}', goPackage], { ...options, encoding: 'utf8' }).trim()
  const files = globSync(['config/crd/bases/*.yaml', 'config/webhook/manifests.yaml'], { cwd: folder })
  // Megabytes of YAML take seconds to parse, so tests get JSON.
  const documents = files.flatMap((file) => [...parseAllDocuments(readFileSync(join(folder, file), 'utf8'))])
  writeFileSync(`${program}.json`, JSON.stringify(documents.flatMap((document) => document.toJS() ?? [])))
}
