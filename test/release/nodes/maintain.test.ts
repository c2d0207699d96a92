/** `kobe node maintain` from the built package, with the real Ansible, on real kubelets that serve requests. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { installPackage } from '../../support/harness/built-package.ts'
import { createMaintainer, leftoversIn } from '../../support/harness/maintain-world.ts'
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
    const project = cleanup.adopt(mkdtempSync(join(tmpdir(), 'kobe-maintain-package-')), (it) =>
      rmSync(it, { recursive: true }),
    )
    const cli = await installPackage(project)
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
