import { expect, test } from 'vitest'
import { parseFlags } from './flags.ts'
import { unsupportedFlags } from './server-flags.ts'

test.each([
  '--feature-gates=DynamicResourceAllocation=false',
  '--feature-gates=APIServingWithRoutine=true',
  '--feature-gates=APIServingWithRoutine=maybe',
  '--feature-gates=Unknown=false',
  '--runtime-config=api/all=false',
  '--runtime-config=batch/v1=false',
  '--runtime-config=resource.k8s.io/v1beta1=true',
])('%s is refused, because it asks for a change', (flag) => {
  expect(unsupportedFlags(parseFlags([flag]))).toEqual([flag])
})
