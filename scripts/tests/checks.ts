/** The static checks, by name. */
export type Checks = Readonly<Record<string, readonly string[]>>

/** The checks of `npm test`. */
export const QUICK_CHECKS: Checks = {
  'format and lint': ['biome', 'ci', '--colors=off', '--error-on-warnings', '.'],
  // Each thread of tsc checks shared types again, and the tests need the processor time.
  types: ['tsc', '-p', '.', '--singleThreaded'],
  'types of the web page': ['tsc', '-p', 'src/page'],
  'time budget of the gate': ['node', 'scripts/tests/budget.ts'],
}

/** The checks that `npm test` leaves to the gate and to `npm run check`. */
export const GATE_CHECKS: Checks = {
  'generated files and citations': ['node', 'scripts/generate/index.ts', '--check'],
  layers: ['depcruise', '--no-progress', 'src'],
  'unused code': ['knip', '--no-progress'],
  'code that only tests use': ['knip', '--no-progress', '--production'],
}

/** `npm test` leaves this out, because its smoke test builds the package. */
export const DECLARATIONS_CHECK: Checks = {
  'declarations of the package': ['tsc', '-p', 'tsconfig.build.json', '--noEmit'],
}
