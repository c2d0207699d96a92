/**
 * Waits for a cached object to reach some state, as long polls do. Cache events end the wait, so nothing is polled and
 * each waiter costs one map entry.
 */

import type { Writable } from 'node:stream'
import type { FastifyReply } from 'fastify'
import { parseDuration } from '../../api/duration.ts'
import { memoize } from '../../base/memoize.ts'
import type { Clock } from '../../kube/clock.ts'
import { ApiError } from '../errors.ts'
import type { RouteDeps } from './route-deps.ts'

interface WaitDeps<T> {
  readonly store: {
    /** Returns the cached object, or undefined if it has been deleted. */
    peek(name: string): T | undefined
    onChange(name: string, listener: () => void): () => void
  }
  readonly clock: Clock
}

/**
 * Returns the set of waits that a signal ends. The signal gets one listener for all of them, because thousands of waits
 * share it and each `addEventListener` call scans all existing listeners.
 */
const waitersOf = memoize((signal: AbortSignal): Set<() => void> => {
  const waiters = new Set<() => void>()
  signal.addEventListener('abort', () => {
    for (const finish of waiters) finish()
  })
  return waiters
})

interface Until<T> {
  readonly done: (object: T) => boolean
  readonly ms: number
  readonly signal: AbortSignal
  readonly response?: Writable
}

/**
 * Resolves as soon as `done` returns true, the object is deleted, `ms` have passed, `signal` aborts, or `response`
 * closes. Never rejects.
 */
export function waitForObject<T>({ store, clock }: WaitDeps<T>, name: string, until: Until<T>): Promise<void> {
  return new Promise((resolve) => {
    const finish = (): void => {
      unsubscribe()
      cancelTimer()
      waitersOf(until.signal).delete(finish)
      until.response?.off('close', finish)
      resolve()
    }
    const look = (): void => {
      const object = store.peek(name)
      if (object === undefined || until.done(object)) finish()
    }
    const unsubscribe = store.onChange(name, look)
    const cancelTimer = clock.setTimer(until.ms, finish)
    waitersOf(until.signal).add(finish)
    until.response?.on('close', finish)
    if (until.signal.aborted) finish()
    else look()
  })
}

/**
 * Parses the `wait` query parameter into milliseconds, and returns 0 if it is absent. The result is capped at
 * `longest`, so that the response is sent before a proxy times the request out.
 */
export function waitMs(text: string | undefined, longest: number): number {
  if (text === undefined || text === '' || /^0+[hms]?$/.test(text)) return 0
  const ms = parseDuration(text)
  if (ms === undefined) {
    throw new ApiError('invalid_wait', {
      detail: `Could not parse wait '${text.slice(0, 80)}'. Use a format like '60s'`,
      field: 'wait',
    })
  }
  return Math.min(ms, longest)
}

/**
 * Waits until `done` returns true, the time is up or the client disconnects. Then authenticates the caller again,
 * because the AccessPolicies may have changed in the meantime.
 */
export async function longPoll<T>(
  { deps, sessions, closing }: RouteDeps,
  { raw, request }: FastifyReply,
  { store, name, ...until }: Pick<WaitDeps<T>, 'store'> & { name: string; ms: number; done: (object: T) => boolean },
): Promise<void> {
  await waitForObject({ store, clock: deps.clock }, name, { ...until, signal: closing, response: raw })
  await sessions.require(request)
}
