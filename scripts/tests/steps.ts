/** Runs the static checks and vitest as child processes. */
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import type { Checks } from './checks.ts'
import type { Result } from './reporter.ts'
import { ROOT, type TierName } from './tiers.ts'

export const failure = (name: string, why: string): Result => ({
  name,
  seconds: 0,
  passed: 0,
  failures: [`${name}: ${why}`],
  skipped: [],
})

/** With `pipe`, the output is returned instead of printed. */
function execute([program = '', ...args]: readonly string[], stdio: 'inherit' | 'pipe') {
  const PATH = [join(ROOT, 'node_modules', '.bin'), process.env['PATH']].join(delimiter)
  const colours = process.stdout.isTTY ? {} : { NO_COLOR: '1' }
  const child = spawn(program, args, {
    cwd: ROOT,
    stdio: ['ignore', stdio, stdio],
    env: { ...process.env, ...colours, PATH },
  })
  const output: unknown[] = []
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => output.push(chunk))
  child.on('error', (error) => output.push(error.message))
  return new Promise<{ ok: boolean; output: string }>((resolve) =>
    child.on('close', (code) => resolve({ ok: code === 0, output: output.join('') })),
  )
}

/** One after another, because they run beside the tests. */
export async function runStaticChecks(checks: Checks): Promise<Result[]> {
  const results: Result[] = []
  for (const [name, command] of Object.entries(checks)) {
    const began = performance.now()
    const { ok, output } = await execute(command, 'pipe')
    const seconds = (performance.now() - began) / 1000
    console.log(ok ? ` ✓ ${name} (${seconds.toFixed(0)} s)` : ` × ${name}\n${output}`)
    const firstLines = output.trim().split('\n').slice(0, 20).join('\n')
    results.push(ok ? { name, seconds, passed: 1, failures: [], skipped: [] } : failure(name, firstLines))
  }
  return results
}

/** `prefix` is a command that runs vitest. */
export async function runVitest(
  tiers: readonly TierName[],
  args: readonly string[],
  prefix: readonly string[] = [],
): Promise<Result[]> {
  const name = tiers.join('-')
  const report = join(ROOT, '.cache', `results-${randomUUID()}.json`)
  mkdirSync(join(ROOT, '.cache'), { recursive: true })
  const reporter = [`--reporter=${join(import.meta.dirname, 'reporter.ts')}`, `--outputFile=${report}`]
  const projects = tiers.map((tier) => `--project=${tier}`)
  const { ok } = await execute([...prefix, 'vitest', 'run', ...projects, ...reporter, ...args], 'inherit')
  if (!existsSync(report)) return [failure(name, 'vitest ended without results; see its output above')]
  const results: Result[] = JSON.parse(readFileSync(report, 'utf8'))
  rmSync(report)
  const isUnexplained = !ok && results.every(({ failures }) => failures.length === 0)
  return isUnexplained ? [...results, failure(name, 'vitest failed outside of a test; see its output above')] : results
}
