import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { placeBusybox } from './containers.ts'

test.each(['bin', 'usr/bin'])('a busybox that is packed in %s runs as bin/busybox', (folder) => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'kobe-busybox-'))
  mkdirSync(join(root.path, folder), { recursive: true })
  writeFileSync(join(root.path, folder, 'busybox'), '#!/bin/sh\necho ran\n', { mode: 0o755 })
  placeBusybox(root.path)
  expect(execFileSync(join(root.path, 'bin', 'busybox'), { encoding: 'utf8' })).toBe('ran\n')
})
