/** The type declarations of the package's exports. */
import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, posix } from 'node:path'
import { promisify } from 'node:util'
import { distPath } from './dist-path.ts'

/** Texts by their path in `dist`. */
type Files = ReadonlyMap<string, string>

const COMMENT = /\/\*.*?\*\//gs
const IMPORTED = /(?<=\b(?:from |import\()['"])[^'"]+/g
const SIDE_EFFECT = /^import '[^']+';\r?\n/gm

/** Returns, for each of `entries`, its declarations and those that they refer to. */
export async function declarationsOf(root: string, entries: readonly string[]): Promise<Files[]> {
  const folder = mkdtempSync(join(tmpdir(), 'kobe-types-'))
  try {
    const args = [
      join(root, 'node_modules', 'typescript', 'bin', 'tsc'),
      '-p',
      'tsconfig.build.json',
      '--outDir',
      folder,
    ]
    await promisify(execFile)(process.execPath, args, { cwd: root })
    return entries.map((entry) => reachedFrom(folder, `${entry}.d.ts`))
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

function reachedFrom(folder: string, entry: string): Files {
  const files = new Map<string, string>()
  const paths = new Set([entry])
  for (const path of paths) {
    const text = readFileSync(join(folder, path), 'utf8').replace(SIDE_EFFECT, '')
    files.set(distPath(path), withDistImports(path, text))
    for (const name of text.replace(COMMENT, '').match(IMPORTED) ?? []) {
      if (name.startsWith('.')) paths.add(posix.join(posix.dirname(path), name.replace(/\.[jt]s$/, '.d.ts')))
      else if (!name.startsWith('node:')) throw new Error(`${path} needs the types of ${name}, which users do not have`)
    }
  }
  return files
}

function withDistImports(path: string, text: string): string {
  return text.replace(IMPORTED, (name) => {
    if (!name.startsWith('.')) return name
    const target = distPath(posix.join(posix.dirname(path), name))
    return posix.relative(posix.dirname(distPath(path)), target).replace(/^(?!\.)/, './')
  })
}

export function writeFiles(dist: string, files: Iterable<readonly [string, string]>): void {
  for (const [path, text] of files) {
    mkdirSync(dirname(join(dist, path)), { recursive: true })
    writeFileSync(join(dist, path), text)
  }
}
