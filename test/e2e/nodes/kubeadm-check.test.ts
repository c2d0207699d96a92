/** The check of examples/kubeadm, with the real kubeadm and the text tools of busybox. A folder is the node, and a small server its API. */
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { stringify } from 'yaml'
import { containersDir } from '../../../scripts/assets/containers.ts'
import { kubernetesDir } from '../../../scripts/assets/kubernetes.ts'
import { needs } from '../../support/needs.ts'
import { ok, ROOT, run } from '../../support/run.ts'

const apiVersion = 'kubeadm.k8s.io/v1beta4'
const PROXY = { HTTPS_PROXY: 'http://user:hunter2@127.0.0.1:1' }
const ENDPOINT = { 'kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint': '192.0.2.1:6443' }

async function serveApi(configuration: string): Promise<string> {
  const annotations = { 'kubeadm.alpha.kubernetes.io/cri-socket': 'unix:///run/containerd/containerd.sock' }
  const answers: Record<string, object> = {
    'kubeadm-config': { kind: 'ConfigMap', data: { ClusterConfiguration: configuration } },
    node1: { kind: 'Node', metadata: { name: 'node1', annotations } },
    pods: { kind: 'PodList', items: [{ metadata: { annotations: ENDPOINT } }] },
    api: { kind: 'APIVersions', versions: ['v1'] },
    apis: { kind: 'APIGroupList', groups: [] },
    v1: {
      kind: 'APIResourceList',
      groupVersion: 'v1',
      resources: [{ name: 'configmaps', singularName: 'configmap', namespaced: true, kind: 'ConfigMap' }],
    },
  }
  const server = createServer(({ url = '' }, response) => {
    const answer = answers[url.split('?')[0]!.split('/').at(-1)!]
    response.writeHead(answer ? 200 : 404, { 'content-type': 'application/json' })
    response.end(JSON.stringify({ apiVersion: 'v1', ...answer }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server[Symbol.asyncDispose]())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

/** A control node of 1.33, as kubeadm sets it up. */
async function createNode(etcd: object, initEnv: object = {}) {
  const dir = mkdtempSync(join(tmpdir(), 'kobe-kubeadm-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const [host, bin] = [join(dir, 'host'), join(kubernetesDir()!, 'bin')]
  function put(path: string, text: string): void {
    mkdirSync(dirname(join(dir, path)), { recursive: true })
    writeFileSync(join(dir, path), text, { mode: 0o755 })
  }
  const cluster = { apiVersion, kind: 'ClusterConfiguration', kubernetesVersion: 'v1.33.4', etcd: { local: etcd } }
  const init = {
    apiVersion,
    kind: 'InitConfiguration',
    localAPIEndpoint: { advertiseAddress: '192.0.2.1' },
    nodeRegistration: { name: 'node1', criSocket: 'unix:///none' },
  }
  put('host/init.yaml', `${stringify(init)}---\n${stringify({ ...cluster, encryptionAlgorithm: 'ECDSA-P256' })}`)
  put('image/kubeadm', `#!/bin/sh\nexec /usr/bin/unshare -r ${bin}/kubeadm --rootfs ${host} "$@"\n`)
  cpSync(join(ROOT, 'examples/kubeadm/upgrade.sh'), join(dir, 'image/upgrade.sh'))
  for (const phase of ['certs ca', 'kubeconfig kubelet', 'control-plane all', 'etcd local'])
    await ok(join(dir, 'image/kubeadm'), ['init', 'phase', ...phase.split(' '), '--config=/init.yaml'], {
      env: { ...initEnv },
    })
  const server = await serveApi(stringify(cluster))
  const kubeconfig = readFileSync(join(host, 'etc/kubernetes/kubelet.conf'), 'utf8')
  put('host/etc/kubernetes/admin.conf', kubeconfig.replace('https://192.0.2.1:6443', server))
  put('host/opt/bin/kubeadm', '')
  put('host/opt/bin/kubelet', '')
  put(
    'host/opt/bin/kubectl',
    `#!/bin/sh\nshift 2\nexec ${bin}/kubectl --kubeconfig ${host}/etc/kubernetes/admin.conf "$@"\n`,
  )
  put(
    'path/nsenter',
    `#!/bin/sh
shift 4
if [ "$1" = sh ]; then
  for folder in $(echo "$PATH" | tr : ' '); do [ -e "${host}$folder/\${3##* }" ] && exec echo "$folder/\${3##* }"; done
  exit 127
fi
program=${host}/opt/bin/\${1##*/}
shift
exec "$program" "$@"
`,
  )
  const busybox = join(containersDir()!, 'bin', 'busybox')
  for (const tool of ['awk', 'sed', 'grep']) symlinkSync(busybox, join(dir, 'path', tool))
  const own = { PATH: `${dir}/path:/usr/bin:/bin`, HOME: dir, HOST_ROOT: host, KOBE_KUBERNETES_VERSION: 'v1.34.3' }
  return {
    host,
    addFlag(program: string, flag: string) {
      const path = `host/etc/kubernetes/manifests/${program}.yaml`
      put(path, readFileSync(join(dir, path), 'utf8').replace(`    - ${program}\n`, `$&    - ${flag}\n`))
    },
    async check(env: object = {}) {
      // IMPORTANT: busybox's own shell would ignore PATH, and run its real nsenter.
      const { code, stderr } = await run('/bin/sh', [join(dir, 'image/upgrade.sh'), 'check'], {
        env: { ...own, ...env },
      })
      return code === 0 ? 'passes' : stderr.trim().split('\n').at(-1)
    },
  }
}

describe.runIf(needs('cluster'))('the check before a kubeadm upgrade', { timeout: 120_000 }, () => {
  test('names the flags that were added by hand, and leaves nothing on the node', async () => {
    const node = await createNode({ imageTag: '3.6.5-0', extraArgs: [{ name: 'election-timeout', value: '2500' }] })
    expect(await node.check()).toBe('passes')
    node.addFlag('kube-apiserver', '--audit-log-path=/secret')
    node.addFlag('etcd', '--quota-backend-bytes=1')
    expect(await node.check()).toMatch(/^kubeadm would drop or change --audit-log-path --quota-backend-bytes\. /)
    expect(await node.check({ MAY_DROP: '--audit-log-path --quota-backend-bytes' })).toBe('passes')
    expect(readdirSync(join(node.host, 'opt/bin'))).toEqual(['kubeadm', 'kubectl', 'kubelet'])
  })

  test('names a proxy variable that the Job lacks, and a missing program', async () => {
    const node = await createNode({ imageTag: '3.6.5-0' }, PROXY)
    expect(await node.check()).toMatch(/^kubeadm would drop or change HTTPS_PROXY\. /)
    expect(await node.check(PROXY)).toBe('passes')
    rmSync(join(node.host, 'opt/bin/kubeadm'))
    expect(await node.check()).toMatch(/^the node has no kubeadm in /)
  })

  test('lets etcd take only the steps that it supports', async () => {
    const node = await createNode({})
    const manifest = join(node.host, 'etc/kubernetes/manifests/etcd.yaml')
    function from(version: string, env?: object) {
      writeFileSync(manifest, readFileSync(manifest, 'utf8').replace(/\/etcd:.*/, `/etcd:${version}-0`))
      return node.check(env)
    }
    expect(await from('3.5.21')).toContain('from 3.5.21 to 3.6.5, which needs 3.5.26 or later')
    expect(await from('3.5.21', { KUBEADM_FLAGS: '--etcd-upgrade=false' })).toBe('passes')
    expect(await from('3.5.26')).toBe('passes')
    expect(await from('3.4.37')).toContain('from 3.4.37 to 3.6.5, which is no step')
  })
})
