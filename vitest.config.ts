import { defineConfig } from 'vitest/config'

const project = (name: string, include: string[], extra: object = {}) => ({
  test: { name, include, environment: 'node', pool: 'forks' as const, ...extra },
})

export default defineConfig({
  test: {
    maxWorkers: 2,
    projects: [
      project('unit', ['src/**/*.test.ts', 'scripts/**/*.test.ts', 'test/{support,simulate}/**/*.test.ts'], {
        testTimeout: 10_000,
        // No test mocks a module, so files can share a process: loading the modules once halves the run.
        isolate: false,
      }),
      project('integration', ['test/integration/**/*.test.ts'], { testTimeout: 60_000, hookTimeout: 60_000 }),
      project('e2e', ['test/e2e/**/*.test.ts'], {
        testTimeout: 180_000,
        hookTimeout: 120_000,
        // Suites that run in full start real clusters and need the machine to themselves.
        fileParallelism: process.env['KOBE_E2E_LONG'] !== '1',
      }),
    ],
  },
})
