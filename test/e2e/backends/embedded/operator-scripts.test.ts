/** The kinds of commands with which the test scripts of well-known operators begin on a new kind cluster, run in order on one lease. */
import { copyFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createTestKobe, type TestKobe } from '../../../support/harness/kobe.ts'
import { needs } from '../../../support/needs.ts'
import { KUBECTL, run } from '../../../support/run.ts'

const WAIT = '--timeout=100s'

/** The project that takes such a step, a shell command, and what it prints. */
type Step = readonly [project: string, command: string, printed: RegExp]

const WORKING: readonly Step[] = [
  ['Flux', `kubectl wait node --all --for=condition=ready ${WAIT}`, /node\/\S+ condition met/],
  ['External Secrets', 'kubectl get nodes -o wide', /Ready .* \d+\.\d+\.\d+\.\d+ /],
  ['Strimzi', 'kubectl get nodes -o name | xargs -I NODE kubectl label NODE rack=a', /labeled/],
  ['cert-manager', 'kubectl version -o yaml', /serverVersion:.*minor: "\d+"/s],
  ['Prometheus Operator', 'kubectl cluster-info', /control plane.* is running at/],
  [
    'CloudNativePG',
    'kubectl delete namespace operator --ignore-not-found && kubectl create namespace operator',
    /created/,
  ],
  ['Argo CD', 'kubectl config set-context --current --namespace=operator', /modified/],
  ['CloudNativePG', 'kubectl create secret docker-registry pull --docker-username=a --docker-password=b', /created/],
  [
    'Kubebuilder',
    'kubectl label namespace operator pod-security.kubernetes.io/enforce=restricted && ! kubectl run plain --image=curl',
    /labeled.*violates PodSecurity "restricted:latest"/s,
  ],
  [
    'Kubebuilder',
    'kubectl label --overwrite namespace operator pod-security.kubernetes.io/enforce=baseline',
    /labeled/,
  ],
  [
    'Strimzi',
    'kubectl create clusterrolebinding admin --clusterrole=cluster-admin --serviceaccount=operator:manager',
    /created/,
  ],
  ['External Secrets', 'kubectl get clusterrole system:service-account-issuer-discovery -o yaml', /openid\/v1\/jwks/],
  ['Argo CD', 'kubectl apply -f operator.yaml', /validatingwebhookconfiguration\S+ created/],
  ['Flux', `kubectl rollout status deploy/manager ${WAIT}`, /successfully rolled out/],
  ['Prometheus Operator', `kubectl wait pods --all --all-namespaces --for=condition=Ready ${WAIT}`, /condition met/],
  ['KEDA', `kubectl wait apiservices --all --for=condition=Available ${WAIT}`, /v1\.example\.org condition met/],
  ['Kubebuilder', 'until kubectl get endpoints manager | grep :8443; do sleep 0.2; done', /\d:8443/],
  [
    'Kubebuilder',
    'kubectl --token="$(kubectl create token manager)" auth can-i get /metrics && kubectl get --raw /metrics',
    /resource="gadgets.example.org"/,
  ],
  [
    'Kubebuilder',
    `kubectl run probe --image=curl --restart=Never && kubectl wait pod/probe --for='jsonpath={.status.phase}=Succeeded' ${WAIT}`,
    /condition met/,
  ],
  ['Crossplane', `helm create chart && helm install chart ./chart --wait ${WAIT}`, /STATUS: deployed/],
  ['Flux', 'kubectl get all && kubectl describe pods && kubectl logs deploy/manager', /is simulated/],
]

/** These steps need what a real node runs. They must fail at once instead of waiting. */
const FAILING: readonly Step[] = [
  ['Flux', 'kubectl wait pod -n kube-system -l k8s-app=kube-dns --for=condition=ready', /no matching resources/],
  ['cert-manager', 'kubectl get configmap coredns -n kube-system', /not found/],
  ['Flux', 'kubectl exec deploy/manager -- env', /simulated/],
  [
    'Kubebuilder',
    'kubectl get --raw /api/v1/namespaces/operator/services/https:manager:443/proxy/readyz',
    /Error from server/,
  ],
]

describe.runIf(needs('kubectl'))('a new lease', () => {
  let kobe: TestKobe
  let kubeconfig: string

  beforeAll(async () => {
    kobe = createTestKobe()
    await kobe.up()
    kubeconfig = (await kobe.json<{ kubeconfigPath: string }>('lease', 'ci-small')).kubeconfigPath
    copyFileSync(join(import.meta.dirname, 'operator-scripts.yaml'), join(kobe.dir, 'operator.yaml'))
  })
  afterAll(() => kobe.dispose())

  function shell(command: string) {
    const env = { ...kobe.env, KUBECONFIG: kubeconfig, PATH: `${dirname(KUBECTL)}${delimiter}${process.env['PATH']}` }
    return run('sh', ['-c', `exec 2>&1; ${command}`], { cwd: kobe.dir, env, timeoutMs: 220_000 })
  }

  test.for(WORKING)('%s: %s', async ([, command, printed]) => {
    expect(await shell(command)).toMatchObject({ code: 0, stdout: expect.stringMatching(printed) })
  })

  test.for(FAILING)('%s: %s fails', async ([, command, printed]) => {
    expect(await shell(command)).toMatchObject({ code: 1, stdout: expect.stringMatching(printed) })
  })
})
