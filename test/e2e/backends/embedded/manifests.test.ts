/** Manifests as people write them, on a leased cluster with the real kubectl: what is in them is kept, and nothing changes by itself. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createTestKobe, type TestKobe } from '../../../support/harness/kobe.ts'
import { needs } from '../../../support/needs.ts'
import { KUBECTL, type Result, run } from '../../../support/run.ts'
import { say } from '../../../support/say.ts'

/** Everything that a template engine leaves empty. */
const ZEROS = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, annotations: {} }
spec:
  replicas: 0
  paused: false
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      hostNetwork: false
      automountServiceAccountToken: false
      containers:
        - name: web
          image: web:1
          env: [{ name: LEVEL, value: "" }]
          volumeMounts: [{ name: data, mountPath: /data, readOnly: false }]
      volumes: [{ name: data, emptyDir: {} }]
---
apiVersion: batch/v1
kind: Job
metadata: { name: once }
spec:
  suspend: true
  template:
    spec:
      hostNetwork: false
      restartPolicy: Never
      containers: [{ name: once, image: "once:1", tty: false, env: [{ name: LEVEL, value: "" }] }]
`

const MACHINES = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: machines.case.example }
spec:
  group: case.example
  scope: Namespaced
  names: { plural: machines, singular: machine, kind: Machine }
  conversion:
    strategy: Webhook
    webhook: { conversionReviewVersions: [v1], clientConfig: { service: { namespace: default, name: converter } } }
  versions:
    - name: v1beta1
      served: true
      storage: true
      schema: { openAPIV3Schema: { type: object, properties: { spec: { type: object, properties: { host: { type: string } } } } } }
    - name: v1beta2
      served: true
      storage: false
      schema: { openAPIV3Schema: { type: object, properties: { spec: { type: object, properties: { endpoint: { type: string } } } } } }
`
const MACHINE = `
apiVersion: case.example/v1beta1
kind: Machine
metadata: { name: m }
spec: { host: a.example }
`

describe.runIf(needs('kubectl'))('manifests on a leased cluster', () => {
  let kobe: TestKobe
  let kubeconfig: string
  beforeAll(async () => {
    kobe = createTestKobe()
    await kobe.up(['--memory'])
    kubeconfig = (await kobe.json<{ kubeconfigPath: string }>('lease', 'ci-small')).kubeconfigPath
  })
  afterAll(() => kobe.dispose())

  const attempt = async (args: string, input?: string): Promise<Result> => {
    const options = { env: kobe.env, ...(input === undefined ? {} : { input }) }
    const result = await run(KUBECTL, ['--kubeconfig', kubeconfig, ...args.split(' ')], options)
    say(`kubectl ${args}`, result.stdout + result.stderr)
    return result
  }
  const kubectl = async (args: string, input?: string): Promise<string> => {
    const { code, stdout, stderr } = await attempt(args, input)
    expect(code, stderr).toBe(0)
    return stdout
  }
  const revisions = () =>
    kubectl('get deployment/web job/once -o jsonpath={range.items[*]}{.metadata.generation}:{.metadata.uid},{end}')

  test('a Secret with an empty value is made, labelled and applied', async () => {
    await kubectl('create secret generic s --from-literal=a= --from-literal=b=x')
    await kubectl('label secret s a=b')
    const manifest = 'apiVersion: v1\nkind: Secret\nmetadata: { name: s }\ndata: { a: "", b: "eQ=\\n=" }\n'
    await kubectl('apply --server-side --force-conflicts -f -', manifest)
    expect(await kubectl('get secret s -o jsonpath={.data}')).toBe('{"a":"","b":"eQ=="}')
  })

  test('a Deployment and a Job full of empty values stay as they are, applied again or written back', async () => {
    await kubectl('apply -f -', ZEROS)
    // Until their controllers are done with them, writing back what was read would conflict.
    await kubectl('wait job/once --for=condition=Suspended')
    await kubectl(
      'wait deployment/web --for=jsonpath={.status.conditions[?(@.type=="Progressing")].reason}=NewReplicaSetAvailable',
    )
    const before = await revisions()
    await kubectl('apply -f -', ZEROS)
    for (const path of ['apps/v1/namespaces/default/deployments/web', 'batch/v1/namespaces/default/jobs/once']) {
      const read = await kubectl(`get --raw /apis/${path}`)
      expect(read).toContain('{"name":"LEVEL"}')
      expect(read).not.toMatch(/"(readOnly|tty|hostNetwork|paused)":/)
      // As a program does it that reads the object and writes it back: `kubectl replace` alone would add an annotation.
      await kubectl(`replace --raw /apis/${path} -f -`, read)
    }
    expect(await revisions()).toBe(before)
  })

  test('a version that needs a webhook to convert is refused, and the object keeps its content', async () => {
    await kubectl('apply -f -', MACHINES)
    await kubectl('wait --for=condition=Established crd/machines.case.example')
    await kubectl('apply -f -', MACHINE)
    const refused = await attempt('label machines.v1beta2.case.example m a=b')
    expect(refused.code).toBe(1)
    expect(refused.stderr).toContain('conversion webhook for case.example/v1beta1, Kind=Machine failed')
    await kubectl('label machines.v1beta1.case.example m a=b')
    expect(await kubectl('get machines.v1beta1.case.example m -o jsonpath={.spec}')).toBe('{"host":"a.example"}')
    await kubectl('delete crd machines.case.example --timeout=40s')
  })
})
