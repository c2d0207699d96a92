/** `npm run bench -- <name>` runs one benchmark. It prints JSON on stdout and progress on stderr. */
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'

/** Without a limit, peak memory depends on the size of the machine. docs/reference/large-clusters.md recommends this one. */
const NODE_FLAGS: Readonly<Record<string, readonly string[]>> = { 'large-cluster': ['--max-old-space-size=512'] }

const [name = '', ...args] = process.argv.slice(2)
const file = join(import.meta.dirname, `${name}.ts`)
if (!/^[a-z0-9-]+$/.test(name) || name === 'run' || !existsSync(file)) {
  const names = readdirSync(import.meta.dirname).filter((entry) => entry.endsWith('.ts') && entry !== 'run.ts')
  console.error(`usage: npm run bench -- <${names.map((entry) => entry.replace(/\.ts$/, '')).join('|')}>`)
  process.exitCode = 2
} else {
  process.exitCode =
    spawnSync(process.execPath, [...(NODE_FLAGS[name] ?? []), file, ...args], { stdio: 'inherit' }).status ?? 1
}
