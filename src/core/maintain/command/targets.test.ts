import { expect, it } from 'vitest'
import type { Node } from '../../../api/builtin/node.ts'
import { type Surroundings, untouchableNodes, valuesProblem } from './targets.ts'

function node(name: string, address: string, bootID: string): Node {
  const labels = name.startsWith('control') ? { 'node-role.kubernetes.io/control-plane': '' } : {}
  return {
    metadata: { name, uid: name, labels },
    status: { addresses: [{ type: 'InternalIP', address }], nodeInfo: { bootID } },
  }
}

const NODES = [
  node('control-1', '192.0.2.1', 'shared'),
  node('control-2', '192.0.2.2', 'shared'),
  node('worker', '192.0.2.3', 'own'),
]
const at = (...addresses: string[]) => ({ server: { host: 'api.example.com', addresses } })

it.each<[string, Partial<Surroundings>, string[]]>([
  ['a laptop and a load balancer', {}, []],
  ["a node's host name", { own: ['Worker'] }, ['worker']],
  ["a node's address", { own: ['192.0.2.3'] }, ['worker']],
  ["a node's kernel", { ownBootId: 'own' }, ['worker']],
  ['the kernel of nodes that are containers', { ownBootId: 'shared' }, []],
  ['one server with two addresses', at('192.0.2.2', '2001:db8::2'), ['control-2']],
  ['two servers under one name', at('192.0.2.1', '192.0.2.2'), []],
])('leaves out the right nodes, given %s', (_title, given, names) => {
  const surroundings = { own: ['laptop'], ownBootId: undefined, ...at('192.0.2.100'), ...given }
  expect([...untouchableNodes(NODES, surroundings).keys()]).toEqual(names)
})

it.each(['192.0.2.1', '2001:db8::1', '::ffff:192.0.2.1', 'ip-10.ec2.internal'])(
  'passes on the address %s',
  (address) => {
    expect(valuesProblem({ node: 'a', address }, ['{address}'])).toBeUndefined()
  },
)

it.each(['-v', 'a b', 'a;b', 'a,b', 'web:all', 'a\n', '../a', 'root@a', '{node}'])(
  'refuses the address %j',
  (address) => {
    expect(valuesProblem({ node: 'a', address }, [])).toContain('not a plain address')
  },
)

it('needs an address only if the command names it', () => {
  const problems = ['{node}', 'root@{address}'].map((word) => valuesProblem({ node: 'a', address: '' }, [word]))
  expect(problems).toEqual([undefined, 'a has no address'])
})
