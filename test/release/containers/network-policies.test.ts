/** NetworkPolicies block and allow real connections, under Kobe's control plane and Kubernetes' own. */
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { nodeImageName } from '../../../src/backends/embedded/container-engine/node-image.ts'
import { createPki } from '../../../src/embedded-kubernetes/control-plane/index.ts'
import { type EngineWorld, startEngineWorld, UP } from '../../support/harness/engine-world.ts'
import { needs } from '../../support/needs.ts'
import { ROOT } from '../../support/run.ts'

const CLUSTERS = [
  { option: '--containers', hasWorkers: false },
  { option: '--kubernetes default', hasWorkers: false },
  { option: '--kubernetes default --nodes 3', hasWorkers: true },
]
/** The address of the engine's machine, which stands for the outside world. */
const OUTSIDE = '192.0.2.1'
const POLL = { timeout: 60_000 }

const TWO_PORTS = 'httpd -p 9090 -h /www; exec httpd -f -p 8080 -h /www'
const WEBHOOK = `require('https').createServer({ cert: process.env.CERT, key: process.env.KEY }, async (request, response) => {
  const { apiVersion, kind, request: { uid } } = await require('stream/consumers').json(request)
  response.setHeader('content-type', 'application/json')
  response.end(JSON.stringify({ apiVersion, kind, response: { uid, allowed: false, status: { message: 'the pod says no' } } }))
}).listen(8443)`

const app = (name: string) => ({ matchLabels: { app: name } })
const inNamespace = (name: string) => ({ matchLabels: { 'kubernetes.io/metadata.name': name } })
const DNS_PORTS = ['UDP', 'TCP'].map((protocol) => ({ protocol, port: 53 }))
const DNS_PODS = {
  namespaceSelector: inNamespace('kube-system'),
  podSelector: { matchLabels: { 'k8s-app': 'kube-dns' } },
}

const policy = (spec: object, name = 'test') => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name },
  spec: { podSelector: {}, ...spec },
})
const ingressOf = (name: string, ...ingress: object[]) =>
  policy({ podSelector: app(name), policyTypes: ['Ingress'], ingress })
const egressOf = (name: string, ...egress: object[]) =>
  policy({ podSelector: app(name), policyTypes: ['Egress'], egress })

/** Tells a dropped connection, which gets no answer, from every other failure. */
const callScript = (target: string): string =>
  `timeout 3 wget -qO- http://${target} >/dev/null; case $? in 0) echo open;; 143) echo blocked;; *) echo failed;; esac`

describe.runIf(needs('docker'))('under docker', { timeout: 300_000 }, () => {
  let world: EngineWorld
  const sh = (script: string) => world.sh(script)
  const undoWith = (script: string): void =>
    onTestFinished(async () => {
      await sh(script)
    })
  const apply = (...items: object[]) =>
    sh(
      `kubectl apply --warnings-as-errors -f - <<'END'\n${JSON.stringify({ apiVersion: 'v1', kind: 'List', items })}\nEND`,
    )

  beforeAll(async () => {
    world = await startEngineWorld('docker')
    await world.build('shop:dev', 'shop')
    world.write('pool.yaml', 'kind: ClusterPool\nspec: {size: 1, maxClusters: 1}')
    cpSync(join(ROOT, 'test', 'assets', 'policy-chart'), join(world.work, 'chart'), { recursive: true })
    await sh(`mkdir www; echo outside > www/index.html; busybox httpd -p ${OUTSIDE}:80 -h www`)
  }, 180_000)
  afterAll(() => world?.[Symbol.asyncDispose]())

  describe.each(CLUSTERS)('with $option', ({ option, hasWorkers }) => {
    const addresses = new Map<string, string>()
    const at = (name: string): string => addresses.get(name) ?? expect.unreachable(`${name} has no address`)
    const call = (from: string, target: string) =>
      sh(`kubectl exec ${from === 'guest' ? '-n other' : ''} ${from} -- sh -c '${callScript(target)}'`)
    /** Each call is `FROM TARGET`. They are repeated until all results hold at once, because a policy takes a moment. */
    const expectCalls = (expected: Readonly<Record<string, 'open' | 'blocked'>>) => {
      const result = async (key: string) => [key, await call(...(key.split(' ') as [string, string]))]
      return expect
        .poll(async () => Object.fromEntries(await Promise.all(Object.keys(expected).map(result))), POLL)
        .toEqual(expected)
    }

    const pod = (name: string, worker: number, container: object = {}, metadata: object = {}) => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, labels: { app: name }, ...metadata },
      spec: {
        ...(hasWorkers && { nodeName: `worker-${worker}` }),
        terminationGracePeriodSeconds: 0,
        containers: [{ name: 'main', image: 'shop:dev', command: ['sh', '-c', TWO_PORTS], ...container }],
      },
    })

    beforeAll(async () => {
      await sh(`${UP} ${option} --pool-file pool.yaml
        kobe lease containers --name dev --kubeconfig ~/.kube/config
        kobe load dev --image shop:dev
        kubectl create namespace other
        until kubectl -n other get serviceaccount/default configmap/kube-root-ca.crt; do sleep 0.1; done`)
      await apply(
        pod('server', 1, { ports: [{ name: 'web', containerPort: 8080 }] }),
        pod('near', 1),
        pod('far', 2),
        pod('guest', 2, {}, { namespace: 'other', labels: { app: 'far' } }),
      )
      const listed = await sh(`kubectl expose pod server --port 80 --target-port web >&2
        kubectl wait pods --all --all-namespaces --for condition=Ready --timeout 90s >&2
        kubectl get pods --all-namespaces --no-headers -o custom-columns=:.metadata.name,:.status.podIP
        kubectl get service server -o jsonpath='service {.spec.clusterIP}{"\\n"}'
        kubectl get endpointslice kubernetes -o jsonpath='control {.endpoints[0].addresses[0]}'`)
      for (const [, name = '', address = ''] of listed.matchAll(/(\S+) +(\S+)/g)) addresses.set(name, address)
    }, 300_000)
    afterEach(() => sh('kubectl delete networkpolicies --all'))
    afterAll(() => sh('kobe down --purge'))

    test('a denial of ingress blocks pods of every node, also through a Service, until it is deleted', async () => {
      const calls = ['near', 'far'].flatMap((from) => [`${from} ${at('server')}:8080`, `${from} server`])
      const all = (result: 'open' | 'blocked') => Object.fromEntries(calls.map((one) => [one, result]))
      await expectCalls(all('open'))
      await apply(ingressOf('server'))
      await expectCalls({ ...all('blocked'), [`server ${at('far')}:8080`]: 'open' })
      await sh('kubectl delete networkpolicy test')
      await expectCalls(all('open'))
    })

    test('a label lets one pod in, and follows changes', async () => {
      await apply(policy({}, 'deny-all'), ingressOf('server', { from: [{ podSelector: app('far') }] }))
      await expectCalls({
        'far server': 'open',
        'near server': 'blocked',
        'guest server.default': 'blocked',
        [`far ${at('near')}:8080`]: 'blocked',
      })
      undoWith('kubectl label pod near app=near --overwrite')
      await sh('kubectl label pod near app=far --overwrite')
      await expectCalls({ 'near server': 'open' })
    })

    test('a namespace lets its pods in once it has the label', async () => {
      await apply(ingressOf('server', { from: [{ namespaceSelector: { matchLabels: { team: 'a' } } }] }))
      await expectCalls({ 'guest server.default': 'blocked' })
      await sh('kubectl label namespace other team=a')
      await expectCalls({ 'guest server.default': 'open', 'far server': 'blocked' })
    })

    test('a named port opens only that port, in both directions', async () => {
      const expected = { [`far ${at('service')}`]: 'open', [`far ${at('server')}:9090`]: 'blocked' } as const
      await apply(ingressOf('server', { ports: [{ port: 'web' }] }))
      await expectCalls({ ...expected, [`far ${at('near')}:8080`]: 'open' })
      await apply(egressOf('far', { ports: [{ port: 'web' }] }))
      await expectCalls({ ...expected, [`far ${at('near')}:8080`]: 'blocked' })
    })

    test('an ipBlock allows its range without its exceptions', async () => {
      await apply(ingressOf('server', { from: [{ ipBlock: { cidr: '10.244.0.0/16', except: [`${at('near')}/32`] } }] }))
      await expectCalls({ 'far server': 'open', 'near server': 'blocked' })
      await apply(egressOf('far', { to: [{ ipBlock: { cidr: '0.0.0.0/0', except: ['10.0.0.0/8'] } }] }))
      await expectCalls({ [`far ${OUTSIDE}`]: 'open', [`far ${at('service')}`]: 'blocked' })
    })

    test("DNS needs a rule, and that rule opens no other port of the DNS's node", async () => {
      const toServer = { to: [{ podSelector: app('server') }] }
      await apply(egressOf('far', toServer))
      await expectCalls({ [`far ${at('service')}`]: 'open', 'far server': 'blocked' })
      await apply(egressOf('far', toServer, { to: [DNS_PODS], ports: DNS_PORTS }))
      await expectCalls({ 'far server': 'open', [`far ${OUTSIDE}`]: 'blocked' })
      const lookUp = 'nslookup server.default.svc.cluster.local kube-dns.kube-system'
      expect(await sh(`kubectl exec far -- ${lookUp}`)).toContain(at('service'))
      await apply(egressOf('far', { to: [{ namespaceSelector: inNamespace('kube-system') }] }))
      await expectCalls({ [`far ${at('service')}`]: 'blocked', [`far ${at('control')}:6443`]: 'blocked' })
      expect(await sh(`kubectl exec far -- ${lookUp}`)).toContain(at('service'))
    })

    test('new pods are covered from their first packet', async () => {
      undoWith('kubectl delete pods --selector new')
      const start = (kind: string) =>
        [1, 2, 3, 4, 5].map((number) => {
          const script = `${callScript(`${at('server')}:8080`)}; exec sleep 600`
          const labels = { app: kind, new: 'yes' }
          return pod(`${kind}-${number}`, 1 + (number % 2), { command: ['sh', '-c', script] }, { labels })
        })
      await apply(
        policy({ podSelector: app('denied'), policyTypes: ['Egress'] }, 'deny-egress'),
        ingressOf('server', { from: [{ podSelector: { matchLabels: { new: 'yes' } } }] }),
        ...start('denied'),
        ...start('allowed'),
      )
      await sh('kubectl wait pods --selector new --for condition=Ready --timeout 120s')
      const results = (kind: string) => sh(`kubectl logs --selector app=${kind} | grep -x '[a-z]*' || true`)
      await expect.poll(async () => (await results('denied')).split('\n'), POLL).toHaveLength(5)
      expect([await results('denied'), await results('allowed')]).toEqual(
        ['blocked', 'open'].map((result) => Array(5).fill(result).join('\n')),
      )
    })

    test('probes, exec and port-forward reach a pod that denies everything', async () => {
      undoWith('kubectl delete pod probed')
      const probe = { httpGet: { port: 8080 }, periodSeconds: 1 }
      await apply(policy({ policyTypes: ['Ingress', 'Egress'] }), pod('probed', 2, { readinessProbe: probe }))
      await expectCalls({ [`near ${at('server')}:8080`]: 'blocked' })
      const output = await sh(`kubectl wait pod/probed --for condition=Ready --timeout 90s >&2
        kubectl exec probed -- echo entered
        kubectl port-forward pod/probed 18080:8080 >&2 & trap 'kill $!' EXIT
        curl --silent --retry 30 --retry-connrefused --retry-delay 1 http://127.0.0.1:18080`)
      expect(output).toBe('entered\nshop')
    })

    test("a webhook on the API server's node is always called, and one on a worker needs a rule", async () => {
      undoWith('kubectl delete validatingwebhookconfiguration/judge service/judge pod/judge')
      const { caCert, servingCert, servingKey } = await createPki({ hosts: ['judge.default.svc'] })
      const env = Object.entries({ CERT: servingCert, KEY: servingKey }).map(([name, value]) => ({ name, value }))
      // The pod runs the node's own Node.js, which saves loading a large image.
      const command = ['/usr/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2', '/usr/local/bin/node', '-e', WEBHOOK]
      const judge = pod('judge', 1, {
        command,
        env,
        readinessProbe: { tcpSocket: { port: 8443 }, periodSeconds: 1 },
        volumeMounts: [{ name: 'usr', mountPath: '/usr' }],
      })
      await apply({ ...judge, spec: { ...judge.spec, volumes: [{ name: 'usr', hostPath: { path: '/usr' } }] } })
      await sh('kubectl expose pod judge --port 443 --target-port 8443')
      const webhook = {
        name: 'judge.example.com',
        clientConfig: { service: { namespace: 'default', name: 'judge' }, caBundle: btoa(caCert) },
        rules: [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['resourcequotas'] }],
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
        timeoutSeconds: 3,
      }
      const kind = 'ValidatingWebhookConfiguration'
      await apply({
        apiVersion: 'admissionregistration.k8s.io/v1',
        kind,
        metadata: { name: 'judge' },
        webhooks: [webhook],
      })
      // Under the denial, the pod has not been called yet, so no earlier connection can be reused.
      await apply(ingressOf('judge'))
      const admit = () => sh('kubectl create quota some --dry-run=server 2>&1 || true')
      const judgeAt = await sh(`kubectl wait pod/judge --for condition=Ready --timeout 90s >&2
        kubectl get pod judge -o jsonpath={.status.podIP}`)
      await expectCalls({ [`near ${judgeAt}:8443`]: 'blocked' })
      await expect.poll(admit, POLL).toMatch(hasWorkers ? /deadline exceeded|timeout/i : /the pod says no/)
      await apply(ingressOf('judge', { from: [{ ipBlock: { cidr: `${at('control')}/32` } }] }))
      await expect.poll(admit, POLL).toContain('the pod says no')
    })

    if (!hasWorkers) return

    test('a worker enforces again after a restart', async () => {
      await apply(ingressOf('server', { from: [{ podSelector: app('far') }] }))
      await sh('kobe node power restart worker-1')
      await world.untilPrints('kubectl exec near -- echo back || true', 'back')
      await expectCalls({ 'far server': 'open', 'near server': 'blocked' })
    })
  })

  test.each(['--containers', '--kubernetes default --nodes 3'])(
    'with %s, a chart whose policy forgets its database fails, and passes once that is mended',
    async (option) => {
      const job = (flags: string) =>
        world.attempt(`kobe with-lease --local ${option} --load shop:dev --fail-on-no-effect -- \\
          helm install store chart --wait ${flags}`)
      const forgotten = await job('--timeout 30s')
      expect(forgotten.stderr).toMatch(
        /isolated: pods default.store: networkpolicies default.store dropped \d+ outgoing packets, last to default.db\S* port \d+\n/,
      )
      expect(forgotten.code).toBe(1)
      const mended = await job('--timeout 2m --set mayCall=db')
      expect([mended.code, mended.stderr]).toEqual([0, expect.not.stringMatching(/warning|isolated/i)])
    },
  )

  test('a job with five policies and an earlier negative test is led to the pod, the peer and the port', async () => {
    const named = (name: string, one: { spec: object }) => ({ ...one, metadata: { name } })
    const items = [
      named('a-vault', ingressOf('vault')),
      named('b-shop-in', ingressOf('shop', { from: [{ podSelector: app('gateway') }] })),
      named('c-shop-dns', egressOf('shop', { to: [DNS_PODS], ports: DNS_PORTS })),
      named('d-shop-cache', egressOf('shop', { to: [{ podSelector: app('cache') }] })),
      named('e-shop-db', egressOf('shop', { to: [{ podSelector: app('db') }], ports: [{ port: 80 }] })),
    ]
    world.write(
      'job.sh',
      `echo '${JSON.stringify({ apiVersion: 'v1', kind: 'List', items })}' | kubectl create -f -
      for name in vault db shop intruder; do kubectl run $name --image shop:dev -l app=$name; done
      for name in vault db shop; do kubectl expose pod $name --port 80 --target-port 8080; done
      kubectl wait pods --all --for condition=Ready --timeout 90s
      kubectl exec intruder -- sh -c '${callScript('vault')}'
      kubectl exec shop -- sh -c '${callScript('shop.default')}'
      kubectl exec shop -- timeout 3 wget -qO- http://db`,
    )
    const { stdout, stderr } = await world.attempt(
      'kobe with-lease --local --containers --load shop:dev -- sh -e job.sh',
    )
    expect(stdout, stderr).toMatch(/^blocked\nblocked$/m)
    expect(stderr.match(/isolated: .*/g)?.slice(0, 2), stderr).toEqual([
      expect.stringMatching(
        /pods default.shop: networkpolicies default.e-shop-db, .* last to default.db port 8080 and to default.shop port 8080$/,
      ),
      expect.stringMatching(
        /pods default.vault: networkpolicies default.a-vault .* last from default.intruder to port 8080$/,
      ),
    ])
  })

  test('a drill reaches an application that denies all ingress', async () => {
    world.write(
      'job.sh',
      `echo '${JSON.stringify(policy({}))}' | kubectl create -f -
      kubectl create deployment shop --image shop:dev --replicas 2; kubectl expose deployment shop --port 8080
      kubectl rollout status deployment/shop --timeout 90s
      kobe node drill --url http://shop:8080/ -o json`,
    )
    const { stdout, stderr } = await world.attempt(
      'kobe with-lease --local --kubernetes default --nodes 3 --load shop:dev -- sh -e job.sh',
    )
    // The drill may blame this application for lost requests, but it begins only after a steady series of answers.
    expect(stdout, stderr).toContain('{"name":"worker-2","restarted":true}')
  })

  describe('a job with a denial of ingress', () => {
    const job = (flags = '') => {
      world.write(
        'job.sh',
        `echo '${JSON.stringify(policy({}))}' | kubectl create -f -
        kubectl run server --image shop:dev; kubectl run client --image shop:dev
        kubectl wait pods --all --for condition=Ready --timeout 90s
        export to=$(kubectl get pod server -o jsonpath={.status.podIP})
        kubectl exec client -- env to=$to sh -c '${callScript('$to:8080')}'`,
      )
      return world.attempt(
        `kobe with-lease --local --containers ${flags} --load shop:dev --fail-on-no-effect -- sh -e job.sh`,
      )
    }
    /** The kernel cannot be changed, so a script in the node image answers in its place for the table `mangle`. */
    async function withMangleTable(answer: string): Promise<void> {
      const image = nodeImageName()
      undoWith(`docker tag localhost/real-node ${image}`)
      world.write(
        'restore.sh',
        `#!/bin/bash\nrules=$(cat)\nif [[ $rules == *KOBE-POLICIES* ]]; then ${answer}; fi\nexec xtables-nft-multi iptables-restore "$@" <<<"$rules"\n`,
      )
      await sh(`docker tag ${image} localhost/real-node; cd $(mktemp -d); install /work/restore.sh .
        printf 'FROM localhost/real-node\\nRUN rm /usr/sbin/iptables-restore\\nCOPY restore.sh /usr/sbin/iptables-restore' > Dockerfile
        docker build --network none --tag ${image} .`)
    }

    test.each([
      ['refuses the rules', 'echo no table mangle >&2; exit 1', 'no table mangle'],
      ['accepts the rules and ignores them', 'exit 0', '3 of 3 test packets arrived'],
    ])('is warned and fails where the kernel %s', async (_, answer, cause) => {
      await withMangleTable(answer)
      const { code, stdout, stderr } = await job()
      expect(stderr).toMatch(
        new RegExp(`^Warning: nothing enforces.*${cause}.*\\n[^]*error: NoEffect: .*${cause}`, 'm'),
      )
      expect([code, stdout]).toEqual([1, expect.stringMatching(/^open$/m)])
    })

    test('fails if a node refuses the rules later', async () => {
      await withMangleTable('[[ $rules != *ingress:10.244.0.* ]] || { echo no memory >&2; exit 1; }')
      const { code, stderr } = await job()
      expect([code, stderr]).toEqual([1, expect.stringMatching(/NoEffect: a node has refused the rules.*no memory/)])
    })

    test('is not blocked with --ignore-network-policies', async () => {
      const { code, stdout, stderr } = await job('--ignore-network-policies')
      expect([code, stdout, stderr]).toEqual([
        1,
        expect.stringMatching(/^open$/m),
        expect.stringContaining('turned off'),
      ])
    })

    test('is blocked on a kernel without nftables', async () => {
      await world.withholdNftables()
      const { code, stdout, stderr } = await job()
      expect([code, stdout], stderr).toEqual([0, expect.stringMatching(/^blocked$/m)])
    })
  })
})
