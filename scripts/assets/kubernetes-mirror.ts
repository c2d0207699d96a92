/** Releases of Kubernetes as a folder for KOBE_KUBERNETES_MIRROR. */
import { hash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempDisposableSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { DEFAULT_KUBERNETES } from '../../src/api/kubernetes-versions.ts'
import { KUBERNETES_PROGRAMS, releasePath } from '../../src/backends/embedded/container-engine/kubernetes-programs.ts'
import { sharedCache } from './cache.ts'
import { moveOnce } from './conda.ts'
import { ensureKubernetes, PACKAGED_RELEASES, programOf, testKubernetes } from './kubernetes.ts'

/** Any other version would need a build of its own, so it is tested only with `--kubernetes`. */
export const mirroredVersions = (): string[] => [
  ...new Set([...PACKAGED_RELEASES, DEFAULT_KUBERNETES, testKubernetes()]),
]

export const kubernetesMirror = (): string => sharedCache(`mirror-${mirroredVersions().join('-')}`)

/** Returns the reason if this machine cannot get the releases. */
export function ensureMirror(
  target = kubernetesMirror(),
  versions = mirroredVersions(),
): { readonly skipped: string } | undefined {
  if (existsSync(target)) return undefined
  const missing = versions.map((version) => ensureKubernetes(version)).find((prefix) => typeof prefix !== 'string')
  if (missing !== undefined) return missing
  using work = mkdtempDisposableSync(`${target}-`)
  const mirror = join(work.path, 'mirror')
  for (const version of versions)
    for (const program of KUBERNETES_PROGRAMS) {
      const path = join(mirror, releasePath(program, { version, architecture: 'amd64' }))
      mkdirSync(dirname(path), { recursive: true })
      symlinkSync(programOf(version, program), path)
      writeFileSync(`${path}.sha256`, hash('sha256', readFileSync(path)))
    }
  moveOnce(mirror, target)
  return undefined
}
