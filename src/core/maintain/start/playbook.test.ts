import { expect, test } from 'vitest'
import { playbookLimit, reachesNode } from './playbook.ts'

test.each([
  ['ansible-playbook p.yml --limit {node}', '{node}'],
  ['/opt/venv/bin/ansible-playbook --limit={address} p.yml', '{address}'],
  ['ansible-playbook -l{node},localhost p.yml', '{node},localhost'],
  ['ansible-playbook -l {node} -l all p.yml', undefined],
  ['ansible-playbook -e target={node} p.yml', undefined],
  ['ssh -l {node}', undefined],
])('the limit of %s', (line, limit) => {
  expect(playbookLimit(line.split(' '))).toBe(limit)
})

test.each([
  ['{node}', [], false],
  ['{node}*', ['w1.example.com'], true],
  ['{node},localhost', ['localhost'], false],
  ['{node},localhost', ['localhost', 'w1'], true],
])('whether %s reaches the node with the hosts %j', (limit, hosts, reaches) => {
  const lines = ["    pattern: ['w1']", `    hosts (${hosts.length}):`, ...hosts.map((host) => `      ${host}`), '']
  expect(reachesNode(limit, { node: 'w1', address: '10.0.0.1' }, lines)).toBe(reaches)
})
