/** Builds the programs of test/judges into the shared cache, once for each machine and version of their sources. */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { LOOPBACK_ONLY } from '../tests/loopback-only.ts'
import { sharedCache } from './cache.ts'

type Command = readonly [string, ...string[]]

interface Recipe {
  /** Commands that succeed if the tool chain is installed. */
  readonly requires: readonly Command[]
  /** Returns the build commands, which run in the source folder. */
  build(out: string): readonly Command[]
  run(out: string, source: string): Command
}

/** Optimisation and debug information would only make the build longer. */
const GO_FLAGS = ['-p=1', '-buildvcs=false', '-gcflags=all=-N -l -dwarf=false']

const COPY_JARS = 'org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies'

/** A program that runs with the packages of its requirements.txt. */
const python = (args: (source: string) => readonly string[]): Recipe => ({
  requires: [['python3', '-m', 'pip', '--version']],
  build: (out) => [
    ['python3', '-m', 'pip', 'install', '--quiet', '--no-compile', '--target', out, '-r', 'requirements.txt'],
  ],
  run: (out, source) => ['env', `PYTHONPATH=${out}`, 'python3', ...args(source)],
})

const RECIPES = {
  'controller-runtime': {
    requires: [['go', 'version']],
    build: (out) => [
      ['go', 'build', ...GO_FLAGS, '-o', out, '.'],
      ['go', 'test', '-c', '-vet=off', ...GO_FLAGS, '-o', join(out, 'judge.test'), '.'],
    ],
    run: (out) => [join(out, 'judge')],
  },
  fabric8: {
    requires: [
      ['mvn', '--version'],
      ['javac', '-version'],
    ],
    build: (out) => [
      ['mvn', '--batch-mode', '--quiet', COPY_JARS, `-DoutputDirectory=${out}`],
      ['javac', '-proc:none', '-cp', join(out, '*'), '-d', out, 'Judge.java'],
    ],
    run: (out) => ['java', '-XX:TieredStopAtLevel=1', '-cp', [out, join(out, '*')].join(delimiter), 'Judge'],
  },
  keycloak: {
    requires: [['mvn', '--version']],
    build: (out) => [
      ['mvn', '--batch-mode', '--quiet', COPY_JARS, `-DoutputDirectory=${out}`],
      ['sh', '-ec', 'cd "$0"; tar -xzf *.tar.gz --strip-components=1; rm *.tar.gz', out],
      // Without an address of its own, it looks for a directory service on this machine's bus.
      [
        'env',
        `HOME=${out}`,
        `DBUS_SYSTEM_BUS_ADDRESS=unix:path=${out}/none`,
        ...LOOPBACK_ONLY,
        join(out, 'bin', 'kc.sh'),
        'build',
        '--db=dev-file',
      ],
    ],
    run: (out) => [join(out, 'bin', 'kc.sh')],
  },
  python: python((source) => [join(source, 'judge.py')]),
  moto: python((source) => [join(source, 'serve.py')]),
  cs: python(() => ['-m', 'cs']),
} satisfies Record<string, Recipe>

export type JudgeName = keyof typeof RECIPES

const sourceDir = (name: string): string => join(import.meta.dirname, '..', '..', 'test', 'judges', name)

function outputDir(name: string): string {
  const hash = createHash('sha256')
  const files = readdirSync(sourceDir(name), { withFileTypes: true }).filter((entry) => entry.isFile())
  for (const file of files) hash.update(readFileSync(join(file.parentPath, file.name)))
  return sharedCache(`judge-${name}-${hash.digest('hex').slice(0, 12)}`)
}

/** Returns undefined if the program has not been built on this machine. */
export function judgeCommand(name: JudgeName): Command | undefined {
  const out = outputDir(name)
  return existsSync(out) ? RECIPES[name].run(out, sourceDir(name)) : undefined
}

/** Returns the exit code. A missing tool chain skips its judge; a build that fails is an error. */
export function buildJudges(names = Object.keys(RECIPES) as readonly JudgeName[]): number {
  const results = names.map((name) => {
    const recipe: Recipe = RECIPES[name]
    if (existsSync(outputDir(name))) return true
    const missing = recipe.requires.find(([program, ...args]) => spawnSync(program, args).status !== 0)
    if (missing === undefined) return build(name, recipe)
    console.log(`The ${name} judge is skipped: \`${missing.join(' ')}\` does not work here.`)
    return true
  })
  return results.includes(false) ? 1 : 0
}

function build(name: string, recipe: Recipe): boolean {
  console.log(`Building the ${name} judge, once for this machine.`)
  const out = outputDir(name)
  mkdirSync(dirname(out), { recursive: true })
  const work = mkdtempSync(`${out}.`)
  const options = { cwd: sourceDir(name), stdio: 'inherit' } as const
  const built = recipe.build(work).every((command) => spawnSync('nice', command, options).status === 0)
  if (!built) console.error(`The ${name} judge could not be built; see the output above.`)
  else if (!existsSync(out)) renameSync(work, out)
  rmSync(work, { recursive: true, force: true })
  return built
}
