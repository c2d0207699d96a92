import { expect, it } from 'vitest'
import { CelCostError } from './cel-error.ts'
import { DYN } from './cel-type.ts'
import { compileExpression } from './compile-expression.ts'
import { CostMeter } from './cost.ts'
import { fromJson, toJson } from './json-values.ts'
import { formatIssues } from './syntax.ts'

function evaluate(text: string, x: unknown = { a: 1, list: [7] }): unknown {
  const result = compileExpression(text, { x: DYN }, undefined, 'mutation')
  if (!result.ok) return formatIssues(text, result.issues)
  const meter = new CostMeter(1_000_000)
  return toJson(result.expression.evaluate({ x: fromJson(x) }, meter), meter)
}

it.each([
  ['Object{a: Object.a {namespace: "n", if: true,}}', { a: { namespace: 'n', if: true } }],
  ['Object{?a: x.?a, ?b: x.?b, c: x.a == 1 ? [1, 2] : [], d: {"e": b"a"}}', { a: 1, c: [1, 2], d: { e: 'YQ==' } }],
  ['[?x.?b, x.list[?0].orValue(0), ? (x.?a)]', [7, 1]],
  ['{?"a": x.?a, ?"b": x.?b}', { a: 1 }],
  ['1 in [?x.?a] && "a" in {"a": 1}', true],
  [`["A{b: [?c", 'it\\'s {', """ " [? """] // Object{'`, ['A{b: [?c', "it's {", ' " [? ']],
  ['Object{ // a comment, with a comma\n a: 1}.a', 1],
])('%s is %j', (text, value) => {
  expect(evaluate(text)).toEqual(value)
})

it.each([
  ['Object{a: nothing}', "1:11: undeclared reference to 'nothing'"],
  ['Object{"a": 1}', 'expected a field name'],
  ['Object{a.b: 1}', 'expected a field name'],
  ['JSONPatch{to: "a"}', "undefined field 'to'"],
  ['[??x.?a]', 'Syntax error'],
  ['size(?x)', 'Syntax error'],
])('%s is refused', (text, problem) => {
  expect(evaluate(text)).toContain(problem)
})

it('charges for the size of a result that refers to a large value many times', () => {
  expect(() => evaluate('lists.range(1000).map(i, x)', 'a'.repeat(1_000_000))).toThrow(CelCostError)
})
