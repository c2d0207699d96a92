import { expect, test } from 'vitest'
import { engineDiskFullMessage, noSpaceMessage } from '../api/member-messages.ts'
import { EngineError } from '../backends/embedded/container-engine/engine.ts'
import { stalledPoolError } from '../client/wait-for-lease.ts'
import { handleError } from './handle-error.ts'

const failing = (message: string) => stalledPoolError({ name: 'ci' }, { reason: 'CreateFailed', message })

test.each([
  [new EngineError('`docker load` failed: write /x: no space left on device', 'try again'), 'the container engine', 1],
  [failing(`pool-ci-1: ${engineDiskFullMessage('it has 3 MiB free')}`), 'the container engine', 8],
  [failing(`pool-ci-1: ${noSpaceMessage('/state/members')}`), "Kobe's state", 8],
])('the first line of %s names the full disk, and the exit code stays', (error, owner, code) => {
  let printed = ''
  const stderr = { write: (text: string) => (printed += text) }
  expect(handleError(error, { format: 'text', stderr, signal: new AbortController().signal })).toBe(code)
  expect(printed).toMatch(new RegExp(`^kobe: the disk of ${owner} is full\\n  why: .+\\n  fix: free some space`, 's'))
})
