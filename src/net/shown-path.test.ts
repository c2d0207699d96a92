import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { NOT_SHOWN, shownPath } from './shown-path.ts'

test.each([
  ['a web address', 'https://hooks.example/services/T0/B0/x'],
  ['a hexadecimal key', '0123456789abcdef0123456789abcdef'],
  ['a UUID', '123e4567-e89b-12d3-a456-426614174000'],
  ['base64 with slashes', 'q8Zr/T3kLm9Xw2/aB+c='],
  ['the content of a file', 'apiVersion: v1\nkind: Config'],
])('%s is not shown, also after it was resolved as a path', (_, secret) => {
  expect([shownPath(secret), shownPath(join(tmpdir(), secret))]).toEqual([NOT_SHOWN, NOT_SHOWN])
})

test.each(['token', '../keys/prod-eu-1.pem', 'kobe-lease-aabbccddeeff.yaml'])(
  '%s is shown, also in a real folder with a random name',
  (name) => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'kobe0123456789abcdef'))
    expect([shownPath(name), shownPath(join(folder.path, name))]).toEqual([name, join(folder.path, name)])
  },
)
