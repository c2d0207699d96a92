/** The examples of docs/reference/admission.md on a leased cluster. The exact answers are compared by `npm run conformance`. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { blocksOf } from '../../support/harness/manual.ts'
import { shell } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { kubectl } from '../../support/run.ts'

function example(heading: string, language: string): string {
  const blocks = blocksOf('docs/reference/admission.md')
  return blocks.find((block) => block.heading === heading && block.language === language)!.lines.join('\n')
}

const SIDECAR_POLICY = `
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: {name: logs}
spec:
  reinvocationPolicy: IfNeeded
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  mutations:
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: >
        Object{spec: Object.spec{initContainers: [
          Object.spec.initContainers{name: "logs", image: "shipper:1", restartPolicy: "Always"}
        ]}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata: {name: logs}
spec: {policyName: logs}
`

describe.runIf(needs('kubectl'))('a leased cluster', () => {
  let kobe: TestKobe
  let kubeconfig: string
  const guest = (...args: string[]) => kubectl(kubeconfig, args, { env: kobe.env })
  const apply = (input: string) =>
    kubectl(kubeconfig, ['apply', '--warnings-as-errors', '-f', '-'], { env: kobe.env, input })
  const waitFor = (object: string, condition: string, ...more: string[]) =>
    guest('wait', object, `--for=${condition}`, '--timeout=55s', ...more)

  /** Runs the commands under a heading, and expects each line of the output that is shown there. */
  async function runExample(heading: string): Promise<void> {
    const { stdout, stderr } = await shell(kobe, example(heading, 'sh'), { KUBECONFIG: kubeconfig })
    for (const line of example(heading, 'text').split('\n')) expect(stdout + stderr).toContain(line)
  }

  beforeAll(async () => {
    kobe = createTestKobe()
    await kobe.up()
    kubeconfig = (await kobe.json<{ kubeconfigPath: string }>('lease', 'ci-small')).kubeconfigPath
  })
  afterAll(() => kobe.dispose())

  test('refuses what a ValidatingAdmissionPolicy denies, and checks its types', async () => {
    await apply(example('Validating policies', 'yaml'))
    await runExample('Validating policies')
    expect(await guest('create', 'deployment', 'five', '--image=web', '--replicas=5')).toContain('created')
    await waitFor('validatingadmissionpolicy/few-replicas', 'jsonpath={.status.observedGeneration}=1')
  })

  test('applies a MutatingAdmissionPolicy, also to the pods of a Deployment', async () => {
    await apply(SIDECAR_POLICY)
    expect(await guest('run', 'web', '--image=web', '--output=jsonpath={.spec.initContainers[0].image}')).toContain(
      'shipper:1',
    )
    await guest('create', 'deployment', 'logged', '--image=web')
    await waitFor('deployment/logged', 'condition=Available')
    expect(await guest('get', 'pods', '-l=app=logged', '-o=jsonpath={.items[*].spec.initContainers[*].name}')).toBe(
      'logs',
    )
  })

  test('says why a pod stays Pending when its binding is denied, and schedules it once that ends', async () => {
    const ofKind = (kind: string, spec: object) =>
      JSON.stringify({ apiVersion: 'admissionregistration.k8s.io/v1', kind, metadata: { name: 'unbound' }, spec })
    const rule = { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods/binding'] }
    const validations = [{ expression: "request.name != 'held'", message: 'this pod is held' }]
    await apply(ofKind('ValidatingAdmissionPolicy', { matchConstraints: { resourceRules: [rule] }, validations }))
    await apply(ofKind('ValidatingAdmissionPolicyBinding', { policyName: 'unbound', validationActions: ['Deny'] }))
    await guest('run', 'held', '--image=web')
    await waitFor('pod/held', 'jsonpath={.status.conditions[?(@.type=="PodScheduled")].reason}=SchedulerError')
    await expect.poll(() => guest('describe', 'pod/held')).toMatch(/FailedScheduling.*this pod is held/)
    await guest('delete', 'validatingadmissionpolicybinding/unbound')
    await waitFor('pod/held', 'condition=Ready')
  })

  test('enforces the Pod Security level of a namespace, and says why a Deployment has no pods', async () => {
    await runExample('Pod Security')
    await guest('label', 'namespace', 'team', '--overwrite', 'pod-security.kubernetes.io/enforce=restricted')
    const created = await shell(kobe, 'kubectl create deployment web --image=web -n team', { KUBECONFIG: kubeconfig })
    expect(created.stderr).toContain('Warning: would violate PodSecurity "restricted:latest": allowPrivilegeEscalation')
    await waitFor('deployment/web', 'condition=ReplicaFailure', '-n=team')
    expect(await guest('get', 'deployment/web', '-n=team', '-o=json')).toContain('is forbidden: violates PodSecurity')
  })
})
