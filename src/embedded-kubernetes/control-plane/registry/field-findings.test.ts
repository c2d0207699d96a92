import { expect, it } from 'vitest'
import { FieldFindings } from './field-findings.ts'

it('reports each unknown field once, and at most 100', () => {
  const findings = new FieldFindings('Warn')
  for (let round = 0; round < 2; round += 1) {
    for (let index = 0; index < 300; index += 1) findings.unknown(`f${index}`)
  }
  expect(findings.warnings()).toEqual(Array.from({ length: 100 }, (_, index) => `unknown field "f${index}"`))
})
