import { expect, test } from 'vitest'
import { placementNode, placementPod, schedulingFacts } from '../../../test/support/fixtures/placement.ts'
import type { NodeConstraints } from '../../api/builtin/pod.ts'
import { healthyDaemonSets, missingDaemons } from './daemons.ts'

const daemonSet = (name: string, spec: NodeConstraints = {}) => ({
  metadata: { name, namespace: 'default', uid: name },
  spec: { template: { spec } },
})
function daemon(owner: string, node: string, ready = true) {
  const pod = placementPod(`${owner}-${node}`, node, { owner, ownerKind: 'DaemonSet' })
  return ready ? pod : { ...pod, status: { phase: 'Running' } }
}

const facts = schedulingFacts({
  nodes: [placementNode('old'), placementNode('dead', { ready: false }), placementNode('new')],
  daemonSets: [daemonSet('network'), daemonSet('broken'), daemonSet('gpu', { nodeSelector: { gpu: 'yes' } })],
  pods: [daemon('network', 'old'), daemon('network', 'dead', false), daemon('broken', 'old', false)],
})

test('a dead node does not make a DaemonSet unhealthy', () => {
  expect(healthyDaemonSets(facts)).toEqual(['default/network'])
})

test('a node misses the named daemons that belong on it and are not Ready there', () => {
  const names = ['default/network', 'default/gpu']
  expect([missingDaemons(facts, 'new', names), missingDaemons(facts, 'old', names)]).toEqual([['default/network'], []])
})
