import { describe, expect, it } from 'vitest'
import type { KubeClient } from '../../kube/client/client.ts'
import { systemClock } from '../../kube/clock.ts'
import { KubeError } from '../../kube/errors.ts'
import { silentLog } from '../../kube/log.ts'
import type { MemberTarget } from '../backend.ts'
import { createCapiBackend } from './capi-backend.ts'

const target: MemberTarget = {
  namespace: 'n',
  name: 'm',
  uid: 'u',
  backend: { type: 'capi', capi: { topology: { class: 'c' } } },
  cluster: { version: 'v1.34.0', servers: 1, serverArgs: [] },
}

/** The host is a stand-in that answers only discovery. */
const backendWith = (raw: KubeClient['raw']) =>
  createCapiBackend({ client: { raw } as KubeClient, clock: systemClock, log: silentLog })

describe('a host that serves Cluster API only in an unknown version', () => {
  const backend = backendWith(async () => ({ versions: [{ version: 'v9' }] }))
  const why = 'only in v9, which this version of Kobe does not know'

  it('keeps a member that is deleted, and says why', () => expect(backend.destroy(target)).rejects.toThrow(why))

  it('does not make a member unhealthy', () => expect(backend.probe(target)).rejects.toThrow(why))

  it('makes a new member wait', async () => {
    const message = expect.stringContaining(why)
    expect(await backend.ensure(target)).toMatchObject({ reason: 'ClusterApiUnavailable', message })
  })
})

it('a member is gone if the host has no Cluster API', async () => {
  const backend = backendWith(() => Promise.reject(new KubeError('NotFound', 'no such group')))
  expect(await backend.destroy(target)).toEqual({ gone: true, remaining: [] })
})
