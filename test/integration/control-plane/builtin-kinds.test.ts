/** Behaviour of built-in kinds that takes more than the single changes of `npm run conformance -- updates`. */
import { afterAll, beforeAll, expect, it } from 'vitest'
import { startTestServer, type TestServer } from './harness.ts'

const CORE = '/api/v1/namespaces/default'
const JOBS = '/apis/batch/v1/namespaces/default/jobs'
const containers = [{ name: 'web', image: 'web' }]
const ports = [{ name: 'a', port: 80 }]
const named = (name: string, spec: object) => ({ metadata: { name }, spec })
const template = { spec: { containers, restartPolicy: 'Never' } }
const complete = { conditions: [{ type: 'Complete', status: 'True' }] }

let server: TestServer
beforeAll(async () => {
  server = await startTestServer()
})
afterAll(() => server.close())

it('gives new claims and Ingresses the default class', async () => {
  const metadata = (kind: string) => ({
    name: 'usual',
    annotations: { [`${kind}.kubernetes.io/is-default-class`]: 'true' },
  })
  await server.post('/apis/storage.k8s.io/v1/storageclasses', {
    metadata: metadata('storageclass'),
    provisioner: 'disk',
  })
  await server.post('/apis/networking.k8s.io/v1/ingressclasses', {
    metadata: metadata('ingressclass'),
    spec: { controller: 'example.com/edge' },
  })
  const claim = named('data', { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } })
  const ingress = named('web', { defaultBackend: { service: { name: 'web', port: { number: 80 } } } })
  expect((await server.post(`${CORE}/persistentvolumeclaims`, claim)).json.spec.storageClassName).toBe('usual')
  expect(
    (await server.post('/apis/networking.k8s.io/v1/namespaces/default/ingresses', ingress)).json.spec.ingressClassName,
  ).toBe('usual')
})

it("applies a pod's RuntimeClass, which must exist and agree with the pod", async () => {
  const create = (more = {}) =>
    server.post(`${CORE}/pods`, named('boxed', { containers, runtimeClassName: 'box', ...more }))
  expect((await create()).status).toBe(403)
  const [nodeSelector, podFixed] = [{ box: 'yes' }, { cpu: '1' }]
  await server.post('/apis/node.k8s.io/v1/runtimeclasses', {
    metadata: { name: 'box' },
    handler: 'box',
    scheduling: { nodeSelector },
    overhead: { podFixed },
  })
  expect((await create({ nodeSelector: { box: 'no' } })).status).toBe(403)
  expect((await create()).json.spec).toMatchObject({ nodeSelector, overhead: podFixed })
})

it('keeps a node port by its name, until the Service becomes an ExternalName', async () => {
  const path = `${CORE}/services/web`
  await server.post(`${CORE}/services`, named('web', { type: 'NodePort', ports: [{ ...ports[0], nodePort: 30_080 }] }))
  expect(
    (await server.put(path, named('web', { type: 'NodePort', ports: [{ name: 'a', port: 81 }] }))).json.spec.ports[0]
      .nodePort,
  ).toBe(30_080)
  expect(
    (await server.patch(`${path}/status`, { status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } } })).status,
  ).toBe(422)
  const { spec } = (await server.patch(path, { spec: { type: 'ExternalName', externalName: 'example.com' } })).json
  expect([spec.internalTrafficPolicy, spec.ports[0].nodePort]).toEqual([undefined, undefined])
})

it.each([{ ipFamilies: ['IPv6'] }, { ipFamilyPolicy: 'RequireDualStack' }])(
  'refuses a Service with %j',
  async (spec) => {
    expect((await server.post(`${CORE}/services`, named('six', { ports, ...spec }))).status).toBe(422)
  },
)

it('refuses a Job that is merely called complete, and warns that its deletion leaves pods', async () => {
  await server.post(JOBS, named('work', { template }))
  expect((await server.patch(`${JOBS}/work/status`, { status: complete })).status).toBe(422)
  expect((await server.delete(`${JOBS}/work`)).headers.warning).toContain('child pods are preserved')
})

it.each([
  '/apis/scheduling.k8s.io/v1/priorityclasses/system-node-critical',
  '/apis/networking.k8s.io/v1/servicecidrs/kubernetes',
  '/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication',
])('has %s', async (path) => {
  expect((await server.get(path)).status).toBe(200)
})

it.for([
  [
    'services',
    `${CORE}/services`,
    { ports },
    { spec: { ipFamilies: ['IPv6'] }, status: { loadBalancer: { ingress: [{ ip: 'x' }] } } },
  ],
  ['pods', `${CORE}/pods`, { containers }, { spec: { runtimeClassName: 'missing' }, status: { podIP: 'x' } }],
  ['jobs.batch', JOBS, { template }, { spec: {}, status: complete }],
] as const)(
  'lets %s that were stored under laxer rules be changed and deleted',
  async ([resource, path, spec, flaws], { onTestFinished }) => {
    const { json } = await server.post(path, named('old', spec))
    const object = { ...json, spec: { ...json.spec, ...flaws.spec }, status: flaws.status }
    const upgraded = await startTestServer({ initialObjects: () => [{ resource, object }] })
    onTestFinished(() => upgraded.close())
    for (const route of ['/status', ''])
      expect(
        (await upgraded.patch(`${path}/old${route}`, { metadata: { annotations: { route } } })).json,
      ).toMatchObject({ kind: json.kind })
    expect((await upgraded.delete(`${path}/old`)).status).toBe(200)
  },
)
