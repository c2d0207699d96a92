import { expect, it } from 'vitest'
import { base64FaultAt, canonicalBase64, isGoBase64 } from './go-base64.ts'

it.each([
  ['', ''],
  ['YQ==', 'YQ=='],
  ['Y\nQ=\r\n=\n', 'YQ=='],
  ['\n', ''],
  ['YR==', 'YQ=='],
  ['YWI=', 'YWI='],
])('%j is accepted and stored as %j', (text, kept) => {
  expect(isGoBase64(text)).toBe(true)
  expect(canonicalBase64(text)).toBe(kept)
})

// The positions are those that kube-apiserver reports.
it.each([
  ['YQ', 0],
  ['!!', 0],
  ['YQ==YQ==', 4],
  ['YQ= =', 2],
  ['YWI', 0],
  ['YWJj ZA==', 4],
  ['YWJjZA', 4],
  ['Y===', 1],
  ['-_==', 0],
  ['YWJjé', 4],
])('%j is refused at byte %i', (text, at) => {
  expect(isGoBase64(text)).toBe(false)
  expect(canonicalBase64(text)).toBe(text)
  expect(base64FaultAt(text)).toBe(at)
})
