/**
 * Bundles each program with all the sources that it may load. Packages stay outside and are loaded when needed, except those
 * that a source imports statically: in one file they would be loaded at every start.
 */
import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { isBuiltin } from 'node:module'
import { dirname, extname, isAbsolute, join, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { OutputChunk, Plugin } from 'rolldown'
import {
  type BundleManifest,
  type FileState,
  fileState,
  manifestFile,
  type Program,
} from '../../src/backends/embedded/processes/program-bundle.ts'

/** Older bundles of each program are kept for the stack traces of processes that still run them. */
const KEPT_FILES = 5

/** The packages inside the bundles of members. */
const INSIDE: readonly string[] = ['@marcbachmann/cel-js']
/** The packages outside the bundle of the CLI. They are large, native or bring programs, and a start does not need them. */
const OUTSIDE_MAIN = /^(@aws-sdk\/|(@kubernetes\/client-node|open|postgres|ssh2)$)/

interface Bundle {
  readonly file: string
  readonly sources: readonly string[]
}

/** Writes the bundles of the checkout at `root` into `folder`. Each manifest is written last, and atomically. */
export async function bundlePrograms(root: string, folder: string, programs: readonly Program[]): Promise<void> {
  mkdirSync(folder, { recursive: true })
  // Record the state before reading anything, so that a change during bundling makes the bundle stale.
  const before = statesBelow(join(root, 'src'))
  // The lock file stands for the packages.
  const tools = [import.meta.filename, join(root, 'package-lock.json')]
  for (const program of programs) {
    const { file, sources } = await bundle(root, folder, program)
    const states = [...sources, ...tools].map((path) => [path, before.get(path) ?? stateOf(path)])
    const manifest: BundleManifest = { file, sources: Object.fromEntries(states) }
    writeWhole(join(folder, manifestFile(program)), JSON.stringify(manifest))
    removeOld(folder, program, file)
  }
}

async function bundle(root: string, folder: string, program: Program): Promise<Bundle> {
  const { rolldown } = await import('rolldown')
  const isMain = program === 'main'
  const build = await rolldown({
    input: join(root, 'src', isMain ? '' : 'backends/embedded/programs', `${program}.ts`),
    platform: 'node',
    cwd: root,
    external: isMain ? OUTSIDE_MAIN : (id) => !id.startsWith('.') && !isAbsolute(id) && !INSIDE.includes(id),
    plugins: [placedAtItsSource(absolutePlace)],
  })
  const { output } = await build.generate({
    dir: folder,
    format: 'esm',
    sourcemap: !isMain,
    codeSplitting: false,
    comments: false,
  })
  await build.close()
  const [chunk, ...others] = output.filter((part) => part.type === 'chunk')
  if (chunk === undefined || others.length > 0) throw new Error(`${program} did not become one file`)
  const early = chunk.imports.filter((name) => !isBuiltin(name))
  if (early.length > 0 && program !== 'workloads')
    throw new Error(`every start of ${program} would load ${early.join(', ')}: import it dynamically, or bundle it`)
  const sources = chunk.moduleIds.filter((id) => id.startsWith(join(root, 'src')))
  return { file: writeChunk(folder, program, chunk), sources }
}

/**
 * The extension `.mjs` saves Node from detecting the module type. The name is derived from the content, so a running member and a starting
 * one never use the same name for different code.
 */
function writeChunk(folder: string, program: Program, chunk: OutputChunk): string {
  const code = toAscii(chunk.code)
  const name = `${program}-${createHash('sha256').update(code).digest('hex').slice(0, 16)}.mjs`
  if (chunk.map !== null) writeWhole(join(folder, `${name}.map`), chunk.map.toString())
  writeWhole(join(folder, name), code)
  return name
}

/** V8 stores a script in twice the memory if it has any character outside Latin-1, which would cost each member 4 MiB. */
export function toAscii(code: string): string {
  return code.replace(/[^\0-\x7f]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

/** Matches a `require` of a sibling source file that reuses the requiring file's extension. */
const REQUIRE_SOURCE = /\brequire\(`\.\/([\w-]+)\$\{extname\(import\.meta\.url\)\}`\)/
const MAKE_REQUIRE = /^const require = createRequire\(import\.meta\.url\);?$/m

/** Returns the code that stands for `import.meta.url` and `import.meta.dirname` in the module at `path`. */
export type Place = (path: string) => { readonly url: string; readonly dirname: string }

const absolutePlace: Place = (path) => ({
  url: JSON.stringify(pathToFileURL(path).href),
  dirname: JSON.stringify(dirname(path)),
})

/** Resolves paths that a source derives from its own location against that location, and bundles the Kobe sources it requires. */
export function placedAtItsSource(place: Place): Plugin {
  return {
    name: 'placed-at-its-source',
    transform(code, id) {
      if (!code.includes('import.meta')) return undefined
      const requiresSource = REQUIRE_SOURCE.test(code)
      const visible = requiresSource
        ? code
            .replace(MAKE_REQUIRE, '')
            .replace(REQUIRE_SOURCE, (_, name: string) => `require('./${name}${extname(id)}')`)
        : code
      const placed = visible.replace(/import\.meta\.(url|dirname)/g, (_, key: 'url' | 'dirname') => place(id)[key])
      return { code: placed, map: null }
    },
  }
}

export function statesBelow(folder: string): ReadonlyMap<string, FileState> {
  const paths = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && /\.(tsx?|css|html)$/.test(entry.name))
    .map((entry) => join(entry.parentPath, entry.name))
  return new Map(paths.map((path) => [path, stateOf(path)]))
}

export function stateOf(path: string): FileState {
  const state = fileState(path)
  if (state === undefined) throw new Error(`${relative(process.cwd(), path)} was removed while it was bundled`)
  return state
}

export function writeWhole(path: string, text: string): void {
  const temporary = `${path}.${process.pid}.tmp`
  writeFileSync(temporary, text)
  renameSync(temporary, path)
}

function removeOld(folder: string, program: Program, current: string): void {
  const old = readdirSync(folder)
    .filter((name) => name.startsWith(`${program}-`) && name.endsWith('.mjs') && name !== current)
    .sort((left, right) => changedAt(folder, right) - changedAt(folder, left))
    .slice(KEPT_FILES)
  for (const name of old) {
    rmSync(join(folder, name), { force: true })
    rmSync(join(folder, `${name}.map`), { force: true })
  }
}

const changedAt = (folder: string, name: string) => fileState(join(folder, name))?.mtimeMs ?? 0
