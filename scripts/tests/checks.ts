/** The static checks, by name. */
export type Checks = Readonly<Record<string, readonly string[]>>

export const STATIC_CHECKS: Checks = {
  'generated files and citations': ['node', 'scripts/generate/index.ts', '--check'],
  'format and lint': ['biome', 'ci', '--colors=off', '--error-on-warnings', '.'],
  // Each thread of tsc checks shared types again, and the tests need the processor time.
  types: ['tsc', '-p', '.', '--singleThreaded'],
  'types of the web page': ['tsc', '-p', 'src/page'],
  layers: ['depcruise', '--no-progress', 'src'],
  'unused code': ['knip', '--no-progress'],
  'code that only tests use': ['knip', '--no-progress', '--production'],
}

/** `npm test` leaves this out, because its smoke test builds the package. */
export const DECLARATIONS_CHECK: Checks = {
  'declarations of the package': ['tsc', '-p', 'tsconfig.build.json', '--noEmit'],
}
