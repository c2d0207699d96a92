/** A pool's flags for upstream's programs, and calls from the engine's machine to a worker's pod. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { kubernetesMirror, mirroredVersions } from '../../../scripts/assets/kubernetes-mirror.ts'
import { apiServerFlagsOf } from '../../../src/api/api-server-flags.ts'
import type { EngineWorld } from '../../support/harness/engine-world.ts'
import { startEngineWorld, UP } from '../../support/harness/engine-world.ts'
import { needs } from '../../support/needs.ts'
import { ok } from '../../support/run.ts'

const GATE = '--feature-gates=ClusterTrustBundle=true'
const poolWith = (...serverArgs: string[]): string =>
  JSON.stringify({ kind: 'ClusterPool', spec: { size: 1, maxClusters: 1, cluster: { serverArgs } } })

describe.runIf(needs('docker', 'kubernetes-mirror'))('under docker', { timeout: 400_000 }, () => {
  let world: EngineWorld
  const sh = (script: string) => world.sh(script)
  const local = (version: string, job: string) =>
    world.attempt(`KOBE_KUBERNETES_MIRROR=${kubernetesMirror()} \
      kobe with-lease --local --kubernetes ${version} --pool-file pool.yaml -- ${job}`)

  beforeAll(async () => {
    world = await startEngineWorld('docker')
  }, 180_000)
  afterAll(() => world?.[Symbol.asyncDispose]())

  test.each(mirroredVersions())("Kobe's list has the flags of kube-apiserver %s", async (version) => {
    const help = await ok(`${kubernetesMirror()}/${version}/bin/linux/amd64/kube-apiserver`, ['--help'])
    const listed = help.match(/(?<=^ {2}(-\w,| {3}) --)[\w-]+/gm) ?? []
    expect([...apiServerFlagsOf(version), 'help', 'version'].sort()).toEqual(listed.sort())
  })

  test('a job on the oldest version gets its gate, and is told of the flags of k3s', async () => {
    world.write('pool.yaml', poolWith('--disable=traefik', '--kube-apiserver-arg', GATE.slice(2), '--secure-port=1'))
    const { code, stdout, stderr } = await local('1.29', 'kubectl get --raw /metrics')
    expect(code, stderr).toBe(0)
    expect(stdout).toMatch(/^kubernetes_feature_enabled\{name="ClusterTrustBundle".* 1$/m)
    expect(stderr.match(/Kubernetes 1.29 has reached its end of life/g)).toHaveLength(1)
    expect(stderr).toMatch(/warning: pool containers: .*ignores --disable in .*ignores --secure-port in/)
  })

  test.each([
    [
      '--feature-gates=NoSuchGate=true',
      /unrecognized feature gate: NoSuchGate.*check --feature-gates in.*add --runtime-config/s,
    ],
    ['--audit-policy-file=/absent', /kube-apiserver exited.*\/absent.*check --audit-policy-file in/s],
  ])('a start that %s breaks names the flag', async (flag, message) => {
    world.write('pool.yaml', poolWith(flag))
    const { code, stderr } = await local('default', 'true')
    expect([code, stderr.replace(/\s+/g, ' ')]).toEqual([125, expect.stringMatching(message)])
  })

  describe('a member with two workers', () => {
    beforeAll(async () => {
      const lists = [
        '--enable-admission-plugins=ExtendedResourceToleration',
        '--service-account-issuer=https://shop.test',
      ]
      world.write('pool.yaml', poolWith(GATE, '--service-node-port-range=8000-8100', ...lists))
      await world.build('shop:dev', 'Welcome')
      await sh(`${UP} --kubernetes default --nodes 3 --pool-file pool.yaml
        kobe lease containers --name dev --kubeconfig ~/.kube/config; kobe load dev --image shop:dev`)
    }, 400_000)

    test("every program of every node has the gate, and the API server's lists keep Kobe's values", async () => {
      const programs = await sh(`docker exec $(docker ps --quiet) sh -c \
        'for file in $(grep -lzxe ${GATE} /proc/[0-9]*/cmdline); do cat $(dirname $file)/comm; done' | sort | uniq -c`)
      expect(programs.split(/\s+/).join(' ')).toBe(
        '1 kube-apiserver 1 kube-controller 3 kube-proxy 1 kube-scheduler 3 kubelet',
      )
      expect(await sh('kubectl get --raw /.well-known/openid-configuration')).toContain('"issuer":"https://shop.test"')
      const plugins = await sh("docker exec $(docker ps --quiet) grep 'mutating admission' /var/log/kube-apiserver.log")
      expect(plugins).toMatch(/NodeRestriction.*ExtendedResourceToleration/)
    })

    test("with externalTrafficPolicy: Local, the machine reaches a worker's pod, which sees the caller's address", async () => {
      const node = await sh(
        'kubectl get nodes -l node-role.kubernetes.io/control-plane -o jsonpath={..addresses[0].address}',
      )
      const spec = { externalTrafficPolicy: 'Local', ports: [{ port: 80, targetPort: 8080, nodePort: 8080 }] }
      await sh(`kubectl run shop --image shop:dev -- httpd -f -v -p 0.0.0.0:8080 -h /www
        kubectl expose pod shop --type LoadBalancer --port 80 --overrides '${JSON.stringify({ spec })}'
        kubectl wait pod/shop --for condition=Ready --timeout 90s; ip route add 100.96.0.0/12 via ${node}`)
      const balancer = await sh('kubectl get service shop -o jsonpath={..ingress[0].ip}')
      for (const address of [balancer, `${node}:8080`])
        await world.untilPrints(`curl -sm5 ${address} || true`, 'Welcome')
      const caller = await sh(`curl -sm5 -o /dev/null -w '%{local_ip}' ${balancer}`)
      expect(await sh('kubectl logs shop | cut -d: -f1 | sort -u')).toBe(caller)
    })

    test("the control node reaches that pod by its Service's cluster IP, as a webhook needs", async () => {
      const address = await sh('kubectl get service shop -o jsonpath={.spec.clusterIP}')
      const script = `fetch("http://${address}").then((response) => response.text()).then(console.log)`
      expect(await sh(`docker exec $(docker ps --quiet) node -e '${script}'`)).toBe('Welcome')
    })
  })
})
