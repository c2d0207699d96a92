/** What runs in a cluster of `--containers`. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { nodeImageName } from '../../../src/backends/embedded/container-engine/node-image.ts'
import { createPki } from '../../../src/embedded-kubernetes/control-plane/index.ts'
import { ENGINES, type EngineWorld, startEngineWorld, UP } from '../../support/harness/engine-world.ts'
import { needs } from '../../support/needs.ts'

/** The settings that a kubelet or kube-proxy would change. */
const kernelSettings = (): string[] =>
  [
    ...['vm/overcommit_memory', 'vm/panic_on_oom', 'kernel/panic', 'kernel/panic_on_oops'],
    ...['kernel/keys/root_maxkeys', 'kernel/keys/root_maxbytes', 'net/netfilter/nf_conntrack_max'],
  ].map((name) => readFileSync(`/proc/sys/${name}`, 'utf8'))

const WEBHOOK = `require('https').createServer({ cert: process.env.CERT, key: process.env.KEY }, async (request, response) => {
  const { apiVersion, kind, request: { uid } } = await require('stream/consumers').json(request)
  response.setHeader('content-type', 'application/json')
  response.end(JSON.stringify({ apiVersion, kind, response: { uid, allowed: false, status: { message: 'the pod says no' } } }))
}).listen(8443)`

const logOverWebSocket = (protocol: string): string =>
  `config() { kubectl config view --raw -o jsonpath="{..$1}"; }
  curl -sk --http1.1 -m3 -H "Authorization: Bearer $(config token)" -H 'Connection: Upgrade' -H 'Upgrade: websocket' \\
    -H 'Sec-WebSocket-Version: 13' -H 'Sec-WebSocket-Key: ${btoa('0123456789abcdef')}' -H 'Sec-WebSocket-Protocol: ${protocol}' \\
    -D headers "$(config server)/api/v1/namespaces/default/pods/client/log?container=main" > frames || true
  grep '^HTTP/1.1 101' headers && cat frames`

describe.runIf(needs('docker', 'podman')).each(ENGINES)('under %s', (engine) => {
  let world: EngineWorld
  let settings: string[]
  const sh = (script: string) => world.sh(script)
  const inClient = (script: string) => `kubectl exec client -c main -- sh -ec '${script}'`
  const create = (object: object) => sh(`kubectl create -f - <<'END'\n${JSON.stringify(object)}\nEND`)

  /** A resolver and a registry on the engine's machine stand for the outside world. */
  async function startOutside(): Promise<void> {
    const { caCert, servingCert, servingKey } = await createPki({ hosts: ['registry.test'] })
    const http = { addr: '192.0.2.1:443', tls: { certificate: '/work/tls.crt', key: '/work/tls.key' } }
    const registry = JSON.stringify({ version: '0.1', storage: { inmemory: {} }, http })
    const files = { 'ca.crt': caCert, 'tls.crt': servingCert, 'tls.key': servingKey, 'registry.json': registry }
    for (const [name, text] of Object.entries(files)) world.write(name, text)
    await sh(`install -D ca.crt /etc/${engine === 'docker' ? engine : 'containers'}/certs.d/registry.test/ca.crt
      dnsmasq --user=root --group=root --no-resolv --local=/test/ --host-record=registry.test,outside.test,192.0.2.1
      mkdir www; echo outside > www/index.html; busybox httpd -p 192.0.2.1:80 -h www
      docker-registry serve registry.json &>registry.log &`)
  }

  beforeAll(async () => {
    world = await startEngineWorld(engine)
    settings = kernelSettings()
    await startOutside()
    await world.build('shop:dev', 'first')
    world.write('workloads.yaml', readFileSync(join(import.meta.dirname, 'workloads.yaml'), 'utf8'))
    world.write('pool.yaml', 'kind: ClusterPool\nspec: {size: 1, maxClusters: 1}')
    await sh(`${UP} --containers --pool-file pool.yaml
      kobe lease containers --name dev --kubeconfig ~/.kube/config
      kobe load dev --image shop:dev
      kubectl apply -f workloads.yaml
      kubectl wait --for condition=Ready pod/client --timeout 90s
      kubectl rollout status deployment/shop --timeout 60s`)
  }, 400_000)
  afterAll(() => world?.[Symbol.asyncDispose]())

  test.each([
    ['a sidecar serves before the main container starts', 'kubectl logs client -c main', 'first'],
    ['logs come over a WebSocket', logOverWebSocket('binary.k8s.io'), 'first'],
    ['a WebSocket may ask for logs in base64', logOverWebSocket('base64.binary.k8s.io'), btoa('fir')],
    ['exec sees projected volumes', inClient('cat /settings/colour /settings/word'), 'greensesame'],
    ['cp copies both ways', 'echo parcel > a; kubectl cp a client:/a; kubectl cp client:/a b; cat b', 'parcel'],
    ['a Service answers by name', inClient('wget -qO- http://shop'), 'first'],
    ['a pod reaches itself through its Service', 'kubectl exec deploy/shop -- wget -qO- http://shop', 'first'],
    ['a headless Service names its pods', inClient('wget -qO- http://client.peers:8080'), 'first'],
    [
      'the Service kube-dns answers',
      inClient('nslookup client.peers.default.svc.cluster.local 10.96.0.10'),
      '10.244.0.',
    ],
    ['a pod reaches the outside by name', inClient('wget -qO- http://outside.test'), 'outside'],
    ['a pod resolves its node', inClient('ping -c1 pool-containers-1'), '1 packets received'],
    [
      'any user may listen on port 80',
      inClient('echo is $(cat /proc/sys/net/ipv4/ip_unprivileged_port_start)'),
      'is 0',
    ],
    ['an unchanged image is not sent again', 'kobe load dev --image shop:dev 2>&1', 'No image changed'],
    ['kubectl top has the pods', 'kubectl top pod client', 'Mi'],
    [
      'a LoadBalancer has an address',
      'kubectl expose deploy shop --name outer --type LoadBalancer --port 8080 || true; kubectl exec client -c main -- timeout 5 wget -qO- http://$(kubectl get service outer -o jsonpath={..ip}):8080',
      'first',
    ],
    ['a NodePort answers', 'curl -sm5 $(kubectl get pod client -o jsonpath={.status.hostIP}):30080', 'first'],
    ['a static volume is a host path', inClient('echo kept > /static/file; cat /node/static/file'), 'kept'],
    ['the Service proxy answers', 'kubectl get --raw /api/v1/namespaces/default/services/shop:80/proxy/', 'first'],
    ['the node proxy answers', 'kubectl get --raw /api/v1/nodes/pool-containers-1/proxy/pods', '"name":"client"'],
  ])('%s', async (_title, script, text) => {
    await world.untilPrints(script, text)
  })

  test('port-forward reaches a pod', async () => {
    await sh('kubectl port-forward pod/client 18080:8080 &>forward.log &')
    await world.untilPrints('curl -sm5 127.0.0.1:18080', 'first')
  })

  test('a Job fails with the exit code of its program', async () => {
    await sh(`kubectl create job broken --image shop:dev --dry-run=client -o yaml -- sh -c 'exit 3' |
        sed 's/^spec:/spec:\\n  backoffLimit: 0/' | kubectl create -f -
      kubectl wait --for condition=Failed job/broken --timeout 60s`)
    expect(await sh('kubectl get pod -l job-name=broken -o jsonpath={..exitCode}')).toBe('3')
  })

  test('kubectl debug sees the processes of its target', async () => {
    await sh('kubectl debug client --image shop:dev --target main --container look -- ps')
    await world.untilPrints('kubectl logs client -c look', 'sleep 3600')
  })

  test('a resize changes the limit of a running container', async () => {
    const patch = { spec: { containers: [{ name: 'main', resources: { limits: { memory: '128Mi' } } }] } }
    await sh(`kubectl patch pod client --subresource resize -p '${JSON.stringify(patch)}'`)
    await world.untilPrints(
      inClient('cd /sys/fs/cgroup; cat memory.max || cat memory/memory.limit_in_bytes'),
      `${128 << 20}`,
    )
  })

  test('a dynamic claim keeps the data of an ordinary user, and its folder goes with it', async () => {
    const request = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
    await create({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' }, spec: request })
    for (const [name, script] of Object.entries({ writer: 'echo saved > /data/file', reader: 'cat /data/file' })) {
      const spec = {
        restartPolicy: 'Never',
        securityContext: { runAsUser: 1000, fsGroup: 1000 },
        containers: [
          { name, image: 'shop:dev', command: ['sh', '-c', script], volumeMounts: [{ name, mountPath: '/data' }] },
        ],
        volumes: [{ name, persistentVolumeClaim: { claimName: 'data' } }],
      }
      await create({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec })
      await sh(`kubectl wait --for jsonpath={.status.phase}=Succeeded pod/${name} --timeout 60s`)
    }
    expect(await sh('kubectl logs reader')).toBe('saved')
    expect(await sh(inClient('ls /node/lib/volumes'))).toMatch(/^pvc-/)
    await sh('kubectl delete pod/writer pod/reader pvc/data')
    await world.untilPrints(inClient('ls /node/lib/volumes | wc -l'), '0')
  })

  test('a rollout pulls from a registry whose CA the engine trusts', async () => {
    await world.build('registry.test/shop:2', 'second')
    await sh(`${engine} push registry.test/shop:2
      kubectl set image deployment/shop shop=registry.test/shop:2
      kubectl rollout status deployment/shop --timeout 60s`)
    await world.untilPrints(inClient('wget -qO- http://shop'), 'second')
  })

  test('helm test passes, and fails for a wrong command', async () => {
    const install =
      'helm upgrade --install store store --wait --timeout 60s --set image.repository=shop,image.tag=dev,service.port=8080'
    const edit = (change: string) => `sed -i "${change}" store/templates/tests/*; ${install}`
    await sh(`helm create store; ${edit('s/image: busybox/image: shop:dev/')}`)
    await world.untilPrints(inClient('wget -qO- http://store:8080'), 'first')
    await sh(`helm test store; ${edit("s/'wget'/'wgte'/")}`)
    const { code, stderr } = await world.attempt('helm test store --timeout 60s')
    expect([code, stderr]).toEqual([1, expect.stringMatching(/store-test-connection.* failed/is)])
  })

  test("Kobe's chart becomes ready, and a webhook in a pod is called", async () => {
    world.write(
      'kobe/Dockerfile',
      `FROM ${nodeImageName()}\nCOPY . /app\nUSER 1000\nENTRYPOINT ["node", "/app/bin/kobe.js"]`,
    )
    await sh(`${engine} build --quiet --tag kobe:dev kobe; ${engine} save kobe:dev | kobe load dev -`)
    await sh(
      'helm install kobe kobe/deploy/chart -n kobe-system --create-namespace --set image.repository=kobe,image.tag=dev --wait --timeout 2m',
    )

    const { caCert, servingCert, servingKey } = await createPki({ hosts: ['judge.default.svc'] })
    const env = Object.entries({ CERT: servingCert, KEY: servingKey }).map(([name, value]) => ({ name, value }))
    const metadata = { name: 'judge', labels: { app: 'judge' } }
    const containers = [{ name: 'judge', image: 'kobe:dev', command: ['node', '-e', WEBHOOK], env }]
    await create({ apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers } })
    await sh('kubectl expose pod judge --port 443 --target-port 8443')
    const webhook = {
      name: 'judge.example.com',
      clientConfig: { service: { namespace: 'default', name: 'judge' }, caBundle: btoa(caCert) },
      rules: [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['resourcequotas'] }],
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
    }
    await create({
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'ValidatingWebhookConfiguration',
      metadata,
      webhooks: [webhook],
    })
    await world.untilPrints('! kubectl create quota some 2>&1', 'the pod says no')
  }, 400_000)

  test("admission sees Kubernetes' identities, and the kubelet knows the API server's fields", async () => {
    const apiVersion = 'admissionregistration.k8s.io/v1'
    const metadata = { name: 'creators' }
    const matchConstraints = {
      objectSelector: { matchLabels: { app: 'guarded' } },
      resourceRules: [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods'] }],
    }
    const expression =
      "request.userInfo.username == 'system:serviceaccount:kube-system:replicaset-controller' && !('system:masters' in request.userInfo.groups)"
    await create({
      apiVersion,
      kind: 'ValidatingAdmissionPolicy',
      metadata,
      spec: { matchConstraints, validations: [{ expression }] },
    })
    await create({
      apiVersion,
      kind: 'ValidatingAdmissionPolicyBinding',
      metadata,
      spec: { policyName: 'creators', validationActions: ['Deny'] },
    })
    await world.untilPrints(
      '! kubectl run guarded --image shop:dev --labels app=guarded --dry-run=server 2>&1',
      'creators',
    )
    await sh(`kubectl create deployment guarded --image shop:dev
      kubectl patch deployment guarded -p '{"spec":{"template":{"spec":{"hostnameOverride":"chosen"}}}}'`)
    await world.untilPrints('kubectl exec deploy/guarded -- hostname', 'chosen')
  })

  test('a cut archive is refused', async () => {
    const { code, stderr } = await world.attempt(`${engine} save shop:dev | head -c 100000 | kobe load dev -`)
    expect([code === 0, stderr]).toEqual([false, expect.stringContaining('check that the archive is complete')])
  })

  test('the container has no port and no bind mount, the kernel keeps its settings, and the manual has the versions', async () => {
    expect(await sh(`${engine} port $(${engine} ps --quiet)`)).toBe('')
    expect(await sh(`${engine} inspect --format '{{range .Mounts}}{{.Type}}{{end}}' $(${engine} ps --quiet)`)).toBe(
      'volume',
    )
    expect(kernelSettings()).toEqual(settings)
    const versions = await sh('kubectl get nodes -o jsonpath="{..kubeletVersion} {..containerRuntimeVersion}"')
    const [kubelet, containerd] = versions.match(/\d+\.\d+\.\d+/g) ?? []
    expect(await sh('cat kobe/docs/reference/containers.md')).toMatch(
      new RegExp(`kubelet.*${kubelet}[^]*containerd.*${containerd}`),
    )
  })
})
