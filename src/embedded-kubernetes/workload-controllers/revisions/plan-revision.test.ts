import { expect, it } from 'vitest'
import { DAEMON_SETS } from '../../../api/builtin/apps.ts'
import { planRevision } from './plan-revision.ts'

it('stores a template with the bytes that a Go client computes for it', () => {
  const template = { spec: { containers: [{ name: 'c', image: 'i' }] }, metadata: { labels: { b: '1', a: '2' } } }
  const object = {
    metadata: { name: 'agent', namespace: 'default', uid: 'u', resourceVersion: '1' },
    spec: { template },
  }
  expect(JSON.stringify(planRevision({ type: DAEMON_SETS, object, revisions: [] }).actions)).toContain(
    '"data":{"spec":{"template":{"$patch":"replace","metadata":{"labels":{"a":"2","b":"1"}},"spec":{"containers":[{"image":"i","name":"c"}]}}}}',
  )
})
