/** Compiles the object literals of MutatingAdmissionPolicies: `Object{...}`, `Object.spec{...}` and `JSONPatch{...}`. */
import { type CelType, DYN, formatType, isAssignable, STRING } from './cel-type.ts'
import { type CelValue, ConstructedValue } from './cel-value.ts'
import { compileItem } from './compile-literal.ts'
import type { Compiled, Compiler, Scope } from './compiled.ts'
import { LITERAL_COSTS } from './cost.ts'
import type { Node } from './syntax.ts'

export const JSON_PATCH: CelType = {
  kind: 'object',
  name: 'JSONPatch',
  fields: new Map<string, CelType>([
    ['op', STRING],
    ['path', STRING],
    ['from', STRING],
    ['value', DYN],
  ]),
}

/**
 * Returns the type of an object literal, or undefined for an unknown name. `Object` and types such as `Object.spec`
 * declare no fields, because their fields are checked against the schema only when the mutation is applied.
 */
function typeNamed(name: string): CelType | undefined {
  if (name === JSON_PATCH.name) return JSON_PATCH
  return /^Object($|\.)/.test(name) ? { kind: 'object', name } : undefined
}

/** Compiles an object literal. Returns undefined if the node is a plain map literal, which has no type name. */
export function compileObject(compiler: Compiler, node: Node & { op: 'map' }, scope: Scope): Compiled | undefined {
  const { typeName, fields = [], optional } = compiler.forms.get(node.start) ?? {}
  if (typeName === undefined) return undefined
  const type = compiler.dialect === 'mutation' ? typeNamed(typeName) : undefined
  if (type === undefined) return compiler.fail(node, `undeclared reference to '${typeName}' (in container '')`)
  const parts = node.args.map(([key, value], index) => {
    const name = fields[index] ?? ''
    const item = compileItem(compiler, value, scope, optional?.has(index))
    const problem =
      key.op === 'id' && name !== '' ? misfit(type, name, item.type) : 'Syntax error: expected a field name'
    if (problem !== undefined) compiler.failAt(node.input.indexOf(':', key.end), problem)
    return { name, run: item.run }
  })
  return {
    type,
    run: (frame) => {
      frame.meter.spend(LITERAL_COSTS.object)
      const values = new Map<string, CelValue>()
      for (const { name, run } of parts) {
        const value = run(frame)
        if (value !== undefined) values.set(name, value)
      }
      return new ConstructedValue(typeName, values)
    },
  }
}

function misfit({ fields }: CelType, name: string, type: CelType): string | undefined {
  const wanted = fields === undefined ? DYN : fields.get(name)
  if (wanted === undefined) return `undefined field '${name}'`
  if (isAssignable(type, wanted)) return undefined
  return `expected type of field '${name}' is '${formatType(wanted)}' but provided type is '${formatType(type)}'`
}
