/** A newcomer's shell: `kobe` and `kubectl` on the PATH, in the directory of a test's Kobe. */
import { delimiter, dirname, join } from 'node:path'
import { KUBECTL, type Result, ROOT, run } from '../run.ts'
import { say } from '../say.ts'
import type { TestKobe } from './kobe.ts'

export const TOOL_PATH = [join(ROOT, 'node_modules', '.bin'), dirname(KUBECTL), process.env['PATH']].join(delimiter)

export async function shell(kobe: TestKobe, script: string, env: Record<string, string> = {}): Promise<Result> {
  const options = { cwd: kobe.dir, env: { ...kobe.env, PATH: TOOL_PATH, ...env }, timeoutMs: 500_000 }
  const result = await run('bash', ['-ec', script], options)
  say(`$ ${script}`, result.stdout + result.stderr)
  return result
}

export async function shellOk(kobe: TestKobe, script: string, env: Record<string, string> = {}): Promise<string> {
  const { code, stdout, stderr } = await shell(kobe, script, env)
  if (code !== 0) throw new Error(`${script}: exit code ${code}\n${stdout}${stderr}`)
  return stdout
}
