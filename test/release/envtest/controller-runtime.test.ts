import { expect, test } from 'vitest'
import { runEnvtest } from '../../conformance/envtest/run-envtest.ts'
import { needs } from '../../support/needs.ts'

test.runIf(needs('kubernetes', 'envtest-suites'))(
  'every spec of controller-runtime that passes on real binaries passes under kobe envtest',
  async () => {
    const lines: string[] = []
    expect(await runEnvtest((line) => lines.push(line)), lines.join('\n')).toBe(0)
  },
  1_800_000,
)
