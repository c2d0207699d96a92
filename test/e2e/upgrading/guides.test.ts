/** Upgrading and removing Kobe, by the commands of the guides. test/e2e/upgrading/previous-release.test.ts has `kobe up`. */
import { readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { ADMIN_RULE } from '../../../src/cli/local-kobe/seed.ts'
import { CHART, deployChart, helm, NAMESPACE, startReplica } from '../../support/harness/helm.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { startRealPair } from '../../support/harness/real-pair.ts'
import { shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { eventually, kubectl, ROOT } from '../../support/run.ts'
import { commandsUnder, guideEnvironment } from '../install/support.ts'

describe.runIf(needs('kubectl'))('a running Kobe', () => {
  let kobe: TestKobe
  beforeAll(async () => {
    kobe = createTestKobe()
    await kobe.up()
  })
  afterAll(() => kobe.dispose())

  test.each(['clusterApi', 'cloudstack'])(
    'a bare provider %s is refused, as the page on upgrading says',
    async (type) => {
      const { endpoint, token } = JSON.parse(readFileSync(join(kobe.stateDir, 'client.json'), 'utf8'))
      const response = await fetch(`${endpoint}/v1/clusters`, {
        method: 'POST',
        headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
        body: JSON.stringify({
          name: 'old',
          inCluster: true,
          provider: { type },
          nodeGroups: [{ name: 'workers', type: 'worker' }],
        }),
      })
      expect([response.status, await response.text()]).toEqual([422, expect.stringContaining(type)])
      expect(readFileSync(join(ROOT, 'CHANGELOG.md'), 'utf8')).toMatch(new RegExp(`\`${type}\`.*422`))
    },
  )

  test('"Remove everything" ends verified leases, whether they are released or still bound', async () => {
    const lease = () => kobe.json<{ id: string }>('lease', 'ci-small', '--verified')
    const [released] = [await lease(), await lease()]
    await kobe.cliOk('release', released.id)
    const [beforeHelm = ''] = commandsUnder('uninstall.md', 'Remove everything').split(/^helm /m)
    await shellOk(kobe, beforeHelm, { KUBECONFIG: kobe.hostKubeconfig })
    expect(await kubectl(kobe.hostKubeconfig, ['get', 'clusterleases,clusterinstances', '-A', '-o=name'])).toBe('')
  })
})

describe.runIf(needs('kubectl', 'kubernetes'))('the chart', () => {
  test('everything that Helm keeps is also kept from pruning by Argo CD', async () => {
    const kept = async (values: string): Promise<string[]> => {
      const rendered = await helm('/dev/null', 'template', 'kobe', CHART, `--set=image.repository=kobe,${values}`)
      return parseAllDocuments(rendered).flatMap((document) => {
        const { kind, metadata } = document.toJS() ?? {}
        const { 'helm.sh/resource-policy': byHelm, 'argocd.argoproj.io/sync-options': byArgo } =
          metadata?.annotations ?? {}
        expect(byArgo).toBe(byHelm === 'keep' ? 'Prune=false,Delete=false' : undefined)
        return byArgo === undefined ? [] : [kind]
      })
    }
    expect((await kept('crds.keep=true')).sort()).toEqual([
      ...Array(8).fill('CustomResourceDefinition'),
      'Namespace',
      'Secret',
    ])
    expect((await kept('crds.keep=false')).sort()).toEqual(['Namespace', 'Secret'])
  })

  test("rights on Cluster API's Machines are granted only in the namespaces that are named", async () => {
    const granted = async (values: string): Promise<string[]> => {
      const rendered = await helm('/dev/null', 'template', 'kobe', CHART, `--set=image.repository=kobe,${values}`)
      return parseAllDocuments(rendered).flatMap((document) => {
        const { kind, metadata } = document.toJS() ?? {}
        return metadata?.name === 'kobe-cluster-api-machines' ? [`${kind} ${metadata.namespace ?? '-'}`] : []
      })
    }
    expect(await granted('rbac.clusterApi.pools=true')).toEqual([])
    expect((await granted('rbac.clusterApi.machineNamespaces={a,b}')).sort()).toEqual([
      'ClusterRole -',
      'RoleBinding a',
      'RoleBinding b',
    ])
  })

  test('the previous default admin rule gains the new verbs, and a narrowed one does not', async () => {
    const rendered = async (rule: object): Promise<unknown> => {
      const values = [
        '--set=image.repository=kobe,crds.enabled=false',
        `--set-json=admin.rules=${JSON.stringify([rule])}`,
      ]
      const [, rules = ''] =
        /rules\.json: (\S+)/.exec(await helm('/dev/null', 'template', 'kobe', CHART, ...values)) ?? []
      return JSON.parse(atob(rules))[0]
    }
    const { leases: _, upgrades, ...oldest } = ADMIN_RULE
    const leases = ['view', 'release']
    for (const previous of [oldest, { ...oldest, leases }, { ...oldest, leases, upgrades }]) {
      const narrowed = { ...previous, pools: ['ci'] }
      expect(await rendered(previous)).toEqual(ADMIN_RULE)
      expect(await rendered(narrowed)).toEqual(narrowed)
    }
  })

  test.runIf(needs('controller-manager'))(
    'after its namespace was deleted, the recovery removes the members and allows a new install',
    { timeout: 500_000 },
    async () => {
      const host = await startRealPair({ controllers: '*', flags: ['--allow-privileged=true'] })
      const user = createTestKobe()
      onTestFinished(() => host.stop().finally(() => user.dispose()))
      symlinkSync(join(ROOT, 'deploy'), join(user.dir, 'deploy'))
      const ask = (line: string) => kubectl(host.kubeconfigPath, line.split(' '))
      const soon = (line: string, text: string) =>
        eventually(`${line} has ${text}`, 120_000, async () => (await ask(line)).includes(text))
      // A namespace that the chart did not create, with an object of its owner, must lose only the members.
      await ask('create namespace kobe-members')
      await ask('-n kobe-members create configmap mine')
      const values = 'members.createNamespace=false,rbac.nodes=true,rbac.reboot=true,clientNamespaces={default}'
      expect(await deployChart(host.kubeconfigPath, values)).toContain(`do not delete the namespace ${NAMESPACE}`)
      const operator = await startReplica(host)
      onTestFinished(operator.stop)
      await operator.serving()
      await ask(`apply -f ${ROOT}/examples/pool-k3s.yaml`)
      await soon('-n kobe-members get pods', 'server-0')
      // No kubelet is here to end the operator with its namespace.
      await operator.stop()
      await ask(`delete namespace ${NAMESPACE} --wait=false`)
      await soon(`get namespace ${NAMESPACE} -o=jsonpath={.status.conditions}`, 'instance-cleanup')

      await shellOk(user, commandsUnder('uninstall.md', 'If the namespace'), guideEnvironment(host.kubeconfigPath))
      const kinds =
        'crds,namespaces,clusterroles,clusterrolebindings,roles,rolebindings,configmaps,secrets,all,pvc,pdb,netpol'
      const left = (await ask(`get ${kinds} -A -o=name`)).split('\n').filter((name) => /kobe|pool-|mine/.test(name))
      expect(left).toEqual(['namespace/kobe-members', 'configmap/mine'])
      await deployChart(host.kubeconfigPath, values)
    },
  )
})
