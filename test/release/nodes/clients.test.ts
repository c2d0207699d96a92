/** The real clients of Kubernetes reach the cluster of the run from its command, although another context is the current one. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { stringify } from 'yaml'
import { expectEnd, installCli, startMaintainWorld } from '../../support/harness/maintain-world.ts'
import { needs } from '../../support/needs.ts'

const PLAYBOOK = `- hosts: localhost
  connection: local
  gather_facts: false
  vars: {ansible_python_interpreter: /usr/bin/python3}
  tasks:
    - kubernetes.core.k8s:
        state: patched
        kind: Node
        name: "{{ node }}"
        definition: {metadata: {labels: {ansible: done}}}
`

const PYTHON = `import sys
from kubernetes import client, config
config.load_kube_config()
client.CoreV1Api().patch_node(sys.argv[1], {"metadata": {"labels": {"python": "done"}}})
`

const STEPS = `#!/bin/sh -e
kubectl label node "$1" kubectl=done
/usr/bin/python3 label.py "$1"
ansible-playbook label.yml -e "node=$1"
`

describe.runIf(needs('kubectl', 'ansible-kubernetes'))('a step under --context dev', { timeout: 300_000 }, () => {
  let installed: Awaited<ReturnType<typeof installCli>>
  beforeAll(async () => {
    installed = await installCli()
  }, 300_000)
  afterAll(() => installed[Symbol.dispose]())

  test.each([
    ['the current context is prod', {}],
    ["Ansible's variables name prod", { K8S_AUTH_CONTEXT: 'prod', K8S_AUTH_KUBECONFIG: 'both.yaml' }],
  ])('changes only dev if %s', async (_what, variables) => {
    await using dev = await startMaintainWorld(installed.cli)
    await using prod = await startMaintainWorld(installed.cli)
    const all = Object.entries({ dev, prod })
    const kubeconfig = {
      'current-context': 'prod',
      contexts: all.map(([name]) => ({ name, context: { cluster: name, user: name } })),
      clusters: all.map(([name, { config }]) => ({ ...config.clusters[0], name })),
      users: all.map(([name, { config }]) => ({ ...config.users[0], name })),
    }
    const files = { 'both.yaml': stringify(kubeconfig), 'label.yml': PLAYBOOK, 'label.py': PYTHON, 'steps.sh': STEPS }
    for (const [name, text] of Object.entries(files)) dev.write(name, text)
    const line = 'kobe node maintain --yes --context dev --node worker-1 --settle-time 0s -- ./steps.sh {node}'
    await expectEnd(dev.shell(line, { KUBECONFIG: 'both.yaml', ...variables }), 0)
    const doneIn = async (world: typeof dev) =>
      Object.entries((await world.node('worker-1')).metadata.labels!).flatMap(([key, is]) => (is === 'done' ? key : []))
    expect([(await doneIn(dev)).sort(), await doneIn(prod)]).toEqual([['ansible', 'kubectl', 'python'], []])
  })
})
