import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { kubeconfigText } from '../../../../../test/support/fixtures/kubeconfig.ts'
import { syntheticNode } from '../../../../../test/support/fixtures/synthetic-objects.ts'
import { json, startCliBench } from '../../../../../test/support/harness/cli-bench.ts'

const NODES = Array.from({ length: 600 }, (_, index) => `node-${1000 + index}`)
/** Every tenth node runs a single replica, which is named after it. */
const APPS = NODES.filter((_, index) => index % 10 === 9)
const list = (items: object[]) => json(200, { items })

test('the check of a large cluster names every gap, and groups equal ones in its text', async () => {
  await using bench = await startCliBench({
    'GET /api/v1/nodes': list(NODES.map(syntheticNode)),
    'GET /api/v1/pods': list(
      APPS.map((name) => ({
        metadata: {
          name: `${name}-0`,
          namespace: 'shop',
          uid: `${name}-0`,
          ownerReferences: [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name, uid: name, controller: true }],
        },
        spec: { nodeName: name, volumes: [{ name: 'sockets', emptyDir: { medium: 'Memory' } }] },
        status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
      })),
    ),
    'GET /apis/apps/v1/statefulsets': list(
      APPS.map((name) => ({ metadata: { name, namespace: 'shop', uid: name }, spec: { replicas: 1, template: {} } })),
    ),
    'GET /apis/apps/v1/daemonsets': list([]),
    'GET /apis/policy/v1/poddisruptionbudgets': list([]),
  })
  const kubeconfig = join(bench.dir, 'kubeconfig')
  writeFileSync(kubeconfig, kubeconfigText(bench.server.url))
  const check = async (...more: string[]) =>
    (await bench.kobe('node', 'check', '--kubeconfig', kubeconfig, ...more)).stdout

  const text = await check()
  expect(text).toContain('600 workers, one at a time: 0 blocked, 60 workloads with a gap')
  expect(text.match(/(?<=StatefulSet shop\/)node-\d+/g)).toEqual(APPS)
  expect(text.match(/run two replicas/g)).toHaveLength(4)
  expect(text).not.toContain('emptyDir')
  expect((await check('-o', 'wide')).match(/run two replicas/g)).toHaveLength(60)
}, 60_000)
