/** Runs a health script of Argo CD in a real Lua. */
import { join } from 'node:path'
import { luaPath } from '../../../scripts/assets/lua.ts'
import { ok } from '../../support/run.ts'

export interface Health {
  readonly status: string
  readonly message: string
}

/** Converts JSON as Argo CD does: numbers stay numbers, null becomes nil, and lists start at 1. */
function toLua(value: unknown): string {
  if (value === null || value === undefined) return 'nil'
  // Lua 5.1 has no escapes for Unicode, but it has one for every byte.
  if (typeof value === 'string') return `"${[...Buffer.from(value)].map((byte) => `\\${byte}`).join('')}"`
  if (typeof value !== 'object') return String(value)
  if (Array.isArray(value)) return `{${value.map(toLua).join(',')}}`
  const fields = Object.entries(value).map(([key, field]) => `[${toLua(key)}]=${toLua(field)}`)
  return `{${fields.join(',')}}`
}

export async function runScript(script: string, object: object): Promise<Health> {
  const input = `return ${toLua(script)}, ${toLua(object)}`
  const output = await ok(luaPath(), [join(import.meta.dirname, 'sandbox.lua')], { input })
  const [status = '', ...lines] = output.split('\n')
  return { status, message: lines.join('\n') }
}
