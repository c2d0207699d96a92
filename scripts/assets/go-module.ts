/** Builds programs from a Go module in test/assets into the shared cache. */
import { execFileSync, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { sharedCache } from './cache.ts'

/** Optimisation and debug information would only make the build longer. */
export const goFlags = (linkerFlags: readonly string[] = []): string[] => [
  ...['-trimpath', '-tags', 'disable_grpc_modules', '-gcflags', 'all=-N -l -dwarf=false'],
  ...['-ldflags', ['-s', '-w', ...linkerFlags].join(' ')],
]

export interface GoModule {
  /** The folder of the results, or undefined if they are not built. */
  dir(): string | undefined
  /** Unless the results exist, calls `fill` with an empty folder that then becomes theirs. @throws Error if the build fails */
  ensure(fill: (folder: string) => void): string | { readonly skipped: string }
  build(goPackage: string, program: string): void
  buildTest(goPackage: string, program: string): void
  /** The folder with the source of a package. */
  sourceOf(goPackage: string): string
}

export function goModule(name: string, title: string, cpuMinutes: number): GoModule {
  const cwd = join(import.meta.dirname, '..', '..', 'test', 'assets', name)
  const options = { cwd, env: { ...process.env, CGO_ENABLED: '0' } }
  const outputDir = (): string => {
    const digest = createHash('sha256').update(readFileSync(join(cwd, 'go.mod')))
    return sharedCache(`${name}-${digest.digest('hex').slice(0, 12)}`)
  }
  const compileWith =
    (...command: string[]) =>
    (goPackage: string, program: string): void => {
      execFileSync('go', [...command, ...goFlags(), '-o', program, goPackage], { ...options, stdio: 'inherit' })
    }
  return {
    dir: () => (existsSync(outputDir()) ? outputDir() : undefined),
    ensure(fill) {
      const dir = outputDir()
      if (existsSync(dir)) return dir
      if (spawnSync('go', ['version']).status !== 0) return { skipped: `building ${title} needs Go on the PATH` }
      console.error(`Building ${title}, once for this machine. This takes about ${cpuMinutes} minutes of CPU.`)
      mkdirSync(dirname(dir), { recursive: true })
      const work = mkdtempSync(`${dir}-`)
      try {
        fill(work)
        // Another process may have finished first.
        if (!existsSync(dir)) renameSync(work, dir)
        return dir
      } finally {
        rmSync(work, { recursive: true, force: true })
      }
    },
    build: compileWith('build'),
    buildTest: compileWith('test', '-c', '-vet=off'),
    sourceOf: (goPackage) =>
      execFileSync('go', ['list', '-f', '{{.Dir}}', goPackage], { ...options, encoding: 'utf8' }).trim(),
  }
}
