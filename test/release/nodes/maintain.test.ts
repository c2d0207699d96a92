/** `kobe node maintain` from the built package, with the real Ansible, on real kubelets that serve requests. */
import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import {
  ANSIBLE_STAND_IN,
  createMaintainer,
  expectEnd,
  installCli,
  leftoversIn,
  startMaintainWorld,
} from '../../support/harness/maintain-world.ts'
import {
  deployServices,
  FIRST_WORKERS,
  FIVE_SERVICES,
  OTHER_OWNERS,
  startServiceNodes,
} from '../../support/harness/real-nodes/services.ts'
import { DRIVER, driverEnv, PATIENCE_MS } from '../../support/harness/real-nodes/world.ts'
import { needs } from '../../support/needs.ts'
import { say } from '../../support/say.ts'

/** IMPORTANT: it runs on this machine, so it may call only the harness. No module for reboots, packages or services. */
const PLAYBOOK = `
- hosts: all
  connection: local
  gather_facts: false
  tasks:
    - name: Restart the test node
      ansible.builtin.command:
        argv: ['${DRIVER}', '{{ item }}', '{{ inventory_hostname }}']
      loop: [stop, start]
`

describe.runIf(needs('kubectl', 'cluster', 'ansible'))('kobe node maintain on real workers', () => {
  test('no request fails while a playbook restarts each worker once', { timeout: 2 * PATIENCE_MS }, async () => {
    await using cleanup = new AsyncDisposableStack()
    const { cli, project } = cleanup.use(await installCli())
    const bare = await startServiceNodes(cleanup)
    const services = cleanup.use(await deployServices(bare, [...FIVE_SERVICES, ...OTHER_OWNERS]))
    const user = cleanup.use(createMaintainer(cli, readFileSync(bare.cluster.kubeconfigPath, 'utf8')))
    user.write('patch.yml', PLAYBOOK)
    user.write('ansible.cfg', `[defaults]\nremote_tmp = ${project}\ninterpreter_python = auto_silent\n`)
    const nodes = FIRST_WORKERS.map((name) => `--node ${name}`).join(' ')
    const line = `kobe node maintain --context prod --yes ${nodes} -- ansible-playbook patch.yml -i ${FIRST_WORKERS} --limit {node}`

    const seen = await services.measure(async () => {
      const { code, output } = await user.shell(line, { ...driverEnv(bare), LC_ALL: 'C.UTF-8' }).ended
      say(output)
      expect(code, output).toBe(0)
      expect(output.match(/^\S+(?= \| PLAY RECAP)/gm)?.sort()).toEqual(FIRST_WORKERS)
    })

    for (const { name, requests, failures } of seen) say(`${name}: ${failures.length} of ${requests} requests failed`)
    expect(seen.filter(({ requests, failures }) => requests === 0 || failures.length > 0)).toEqual([])
    expect(bare.names.map((name) => bare.machines.boots(name).length)).toEqual([1, 2, 2, 2])
    expect([services.unsettled(), await leftoversIn(bare.client)]).toEqual([[], []])
  })
})

test.runIf(needs('ansible'))('the real Ansible shows which nodes a playbook would skip', async () => {
  using installed = await installCli()
  await using world = await startMaintainWorld(installed.cli)
  const locale = { LC_ALL: 'C.UTF-8' }
  const preview = (flags: string, inventory: string) =>
    world.shell(
      `kobe node maintain --dry-run ${flags} -- ansible-playbook ${inventory} patch.yml --limit {node}`,
      locale,
    )
  world.write('patch.yml', '- {hosts: workers, connection: local, gather_facts: false, tasks: []}')
  world.write('ansible.cfg', '[defaults]\ninventory = absent\n[inventory]\nenable_plugins = ini\n')
  world.write('hosts.ini', '[workers]\nworker-1\n[others]\nworker-2\n')
  await expectEnd(preview('', ''), 11, 'worker-1: it lists no play')
  await expectEnd(preview('', '-i hosts.ini'), 11, 'worker-2: it lists no play', 'worker-3: it exited with 1')
  await expectEnd(preview('--node worker-1', '-i hosts.ini'), 0)
  world.write('stand-in', ANSIBLE_STAND_IN)
  for (const program of ['ansible-playbook', './stand-in'])
    await expectEnd(
      world.shell(`${program} --list-hosts -i hosts.ini patch.yml </dev/null >>lists 2>&1`, {
        ...locale,
        KOBE_NODE: 'worker-1',
      }),
      0,
    )
  const [, real, imitated] = world.read('lists').split('\nplaybook:')
  expect(imitated).toBe(real)
})
