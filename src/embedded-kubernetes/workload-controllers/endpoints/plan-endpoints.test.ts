import { expect, it } from 'vitest'
import { meta, pod } from '../../../../test/support/fixtures/workloads.ts'
import type { Endpoints, Service } from '../../../api/builtin/core.ts'
import { planEndpoints } from './plan-endpoints.ts'

const service: Service = { metadata: meta('web'), spec: { selector: { app: 'x' }, ports: [{ port: 80 }] } }
const pods = [pod('a'), pod('b', { ready: false }), pod('c', { deleting: true })]

it('lists ready and unready pods apart, leaves out those that terminate, and writes only changes', () => {
  const [action] = planEndpoints({ service, pods, endpoints: undefined }).actions
  if (action?.kind !== 'Create') throw new Error('no Endpoints were made')
  const endpoints = action.object as Endpoints
  expect(endpoints.subsets).toMatchObject([
    {
      addresses: [{ ip: '10.128.0.1', targetRef: { name: 'a' } }],
      notReadyAddresses: [{ targetRef: { name: 'b' } }],
      ports: [{ port: 80, protocol: 'TCP' }],
    },
  ])
  expect(planEndpoints({ service, pods, endpoints }).actions).toEqual([])
  expect(planEndpoints({ service, pods: [], endpoints }).actions).toMatchObject([
    { kind: 'Replace', object: { subsets: [] } },
  ])
})

it.each([{}, { selector: { app: 'x' }, type: 'ExternalName' }])('a Service with the spec %j gets none', (spec) => {
  expect(planEndpoints({ service: { ...service, spec }, pods, endpoints: undefined }).actions).toEqual([])
})
