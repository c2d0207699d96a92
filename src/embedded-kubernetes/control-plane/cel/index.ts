/** Exports the compiler and evaluator of CRD validation rules, which are written in CEL. `load.ts` loads this file on first use. */
export { compileErrors } from './compile-errors.ts'
export { evaluateRules, type RuleRequest } from './rules.ts'
