/** `/client/api` of two replicas, over a cluster of the simulated provider. */
import type { FastifyInstance } from 'fastify'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { SECRETS } from '../../../src/api/builtin/core.ts'
import { CLUSTER_VERBS } from '../../../src/api/v1alpha1/access-policy.ts'
import { ACCESS_POLICIES } from '../../../src/api/v1alpha1/resources.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { cloudStackSignature } from '../../../src/net/cloudstack-signature.ts'
import { createHttpWorldOver, type HttpWorldOver, TOKEN } from '../../support/harness/http-world.ts'
import { NAMESPACE, type NodesWorld, startNodesWorld } from '../../support/harness/nodes-world.ts'

const GRANTS = {
  admin: { names: ['*'], verbs: [...CLUSTER_VERBS] },
  viewer: { names: ['demo'], verbs: ['view' as const] },
  stranger: { names: ['other'], verbs: [...CLUSTER_VERBS] },
}
type Caller = keyof typeof GRANTS

const cleanup = new AsyncDisposableStack()
let nodes: NodesWorld
let http: HttpWorldOver<KubeClient>
let replica: FastifyInstance

beforeAll(async () => {
  nodes = cleanup.use(await startNodesWorld({ size: { control: 1, workers: 3, etcd: 0 } }))
  const { insight } = await nodes.startOperator()
  for (const [name, grant] of Object.entries(GRANTS)) {
    const metadata = { name, namespace: NAMESPACE }
    const stringData = { 'api-key': `KEY-${name}`, 'secret-key': `SECRET-${name}` }
    await nodes.client.create(SECRETS, { metadata, stringData })
    const rules = [{ pools: [], maxTtl: '1h', maxConcurrentLeases: 0, maxExtensions: 0, clusters: [grant] }]
    const spec = { auth: { cloudstack: { secretRef: name } }, identity: '{sub}', rules }
    await nodes.client.create(ACCESS_POLICIES, { metadata, spec })
  }
  await nodes.settled()
  const deps = { insight, limits: { operationStartMs: 60_000 } }
  http = cleanup.use(await createHttpWorldOver(nodes.client, () => nodes.client, { deps }))
  replica = await http.replica()
})
afterAll(() => cleanup.disposeAsync())

function signed(query: string, caller: Caller = 'admin'): string {
  const params = new URLSearchParams(`apiKey=KEY-${caller}&command=${query}`)
  params.append('signature', cloudStackSignature(params, `SECRET-${caller}`))
  return params.toString()
}

async function call(query: string, caller?: Caller, app = http.app) {
  const headers = { 'content-type': 'application/x-www-form-urlencoded' }
  const payload = signed(`${query}&response=json`, caller)
  const response = await app.inject({ method: 'POST', url: '/client/api', headers, payload })
  const body = response.json()[`${query.split('&')[0]!.toLowerCase()}response`] ?? response.json().errorresponse
  expect(response.statusCode).toBe(body.errorcode ?? 200)
  return body
}

const UPDATE = 'updateKubernetesCluster&id=demo'
const offering = (node: string, value: string) => `nodeofferings[0].node=${node}&nodeofferings[0].offering=${value}`
const disk = (size: string) => `noderootdisksizes[0].node=worker&noderootdisksizes[0].size=${size}`
const statusOf = async (query: string) => (await http.app.inject(`/client/api?${query}`)).statusCode
/** Asks the replica that did not start the job. */
const jobEnded = ({ jobid }: { jobid: string }) =>
  nodes.until('the job has ended', async () => {
    const job = await call(`queryAsyncJobResult&jobid=${jobid}`, 'viewer', replica)
    return job.jobstatus !== 0 && job
  })

describe('authentication', () => {
  test.each([
    [200, signed('listApis&filter=name')],
    [200, signed('listApis&signatureVersion=3&expires=2999-01-01T00:00:00Z')],
    [401, signed('listApis&signatureVersion=3&expires=2020-01-01T00:00:00%2B0000')],
    [401, signed('listApis&signatureVersion=3&expires=2999')],
    [401, signed('listApis&signatureVersion=3')],
    [401, `${signed('listApis')}&name=listApis`],
    [401, signed('listApis', 'viewer').replace('viewer', 'admin')],
    [401, signed('deployVirtualMachine')],
    [401, 'command=listApis'],
  ])('%i for %s', async (status, query) => {
    expect(await statusOf(query)).toBe(status)
  })

  test('tokens and key pairs do not stand in for each other', async () => {
    const get = (url: string, token: string) => http.app.inject({ url, headers: { authorization: `Bearer ${token}` } })
    expect((await get('/client/api?command=listApis', TOKEN)).statusCode).toBe(401)
    expect((await get(`/v1/clusters?${signed('listApis')}`, 'SECRET-admin')).statusCode).toBe(401)
  })

  test.each([
    `${UPDATE}&${offering('worker', 'large')}`,
    `${UPDATE}&rollout=true`,
    'scaleKubernetesCluster&id=demo&size=2',
    'upgradeKubernetesCluster&id=demo&kubernetesversionid=1.99.0',
    'startKubernetesCluster&id=demo',
    'stopKubernetesCluster&id=demo',
  ])('%s needs its verb', async (query) => {
    expect(await call(query, 'viewer')).toMatchObject({ errorcode: 531, cserrorcode: 4365 })
    expect(await call(query, 'stranger')).toEqual(await call(query.replace('demo', 'none')))
  })
})

test.each([
  ['maxunavailable', 'maxunavailable=2'],
  ['maxunavailable', 'rollout=true&maxunavailable=0'],
  ['rollout', 'rollout=yes'],
  ['rollout', 'rollout=true&ROLLOUT=false'],
  ['rolout', 'rolout=true'],
  ['constructor', 'constructor=1'],
  ['cancelrollout', 'cancelrollout=true'],
  ['cancelrollout', 'cancelrollout=true&rollout=true'],
  ['nodeofferings', 'nodeofferings=large'],
  ['nodeofferings', 'nodeofferings[0].node=worker'],
  ['nodeofferings', offering('default', 'large')],
  ['nodeofferings', offering('etcd', 'large')],
  ['nodeofferings', offering('worker', '')],
  ['nodeofferings', `${offering('worker', 'a')}&${offering('worker', 'b').replaceAll('0', '1')}`],
  ['nodeofferings', `${offering('control', 'large')}&${disk('40')}&rollout=true`],
  ['noderootdisksizes', disk('1.5')],
  ['noderootdisksizes', `${offering('worker', 'large')}&${disk('10')}&rollout=true`],
])('the refusal names %s for %s', async (parameter, query) => {
  const errortext = expect.stringMatching(`^${parameter}: `)
  expect(await call(`${UPDATE}&${query}`)).toMatchObject({ errorcode: 431, cserrorcode: 4350, errortext })
  expect((await nodes.cluster()).metadata.generation).toBe(1)
})

test('the refusal of updateConfiguration says where the timeouts are', async () => {
  expect((await call('updateConfiguration')).errortext).toContain('nodeTimeout and drain.timeout')
})

test('lists are filtered and paged; an empty one is an empty object; XML is the default', async () => {
  expect(await call('listKubernetesClusters&keyword=EM&state=running&page=1&pagesize=1')).toMatchObject({
    count: 1,
    kubernetescluster: [{ name: 'demo', size: 3, controlnodes: 1, cpunumber: '16', memory: '65536' }],
  })
  for (const filter of ['name=de', 'state=Alert', 'page=2&pagesize=1'])
    expect(await call(`listKubernetesClusters&${filter}`)).toEqual({})
  expect(await call('listKubernetesClusters', 'stranger')).toEqual({})
  expect((await http.app.inject(`/client/api?${signed('listApis&<a>=1')}`)).body).toMatch(
    /^<\?xml .*<listapisresponse><errorcode>431<.*<errortext>&#60;a&#62;: unknown/,
  )
  expect((await http.call('POST', '/client/api', {})).status).toBe(430)
})

test('settings are stored per type in the spec, and the counts follow at once', async () => {
  const { jobresult } = await jobEnded(await call(`${UPDATE}&${offering('WORKER', 'large')}&${disk('40')}`))
  expect(jobresult.kubernetescluster).toMatchObject({
    workerofferingid: 'large',
    workernoderootdisksize: 40,
    workernodesoutofdate: 3,
    controlnodesoutofdate: 0,
  })
  expect((await nodes.cluster()).spec.nodeGroups.at(-1)?.settings).toMatchObject({ rootDiskSizeGB: 40 })
})

test('a rollout is a job that names its cluster, excludes other changes and can be cancelled', async () => {
  await nodes.patchCluster({ policy: { freeze: { reason: 'holds the rollout' } } })
  const job = await call(`${UPDATE}&rollout=true`)
  const query = `queryAsyncJobResult&jobid=${job.jobid}`
  const jobinstanceid = (await nodes.cluster()).metadata.uid
  expect(await call(query, 'viewer', replica)).toMatchObject({ jobstatus: 0, jobinstanceid })
  expect(await call(query, 'stranger')).toMatchObject({ errorcode: 431 })
  expect(await call(`${UPDATE}&${disk('50')}`)).toMatchObject({ errorcode: 536 })
  expect(await call(`${UPDATE}&cancelrollout=true`, 'viewer')).toMatchObject({ errorcode: 531 })
  expect(await jobEnded(await call(`${UPDATE}&cancelrollout=true`))).toMatchObject({ jobstatus: 1 })
  const jobresult = { errortext: expect.stringContaining('Cancelled') }
  expect(await jobEnded(job)).toMatchObject({ jobstatus: 2, jobresultcode: 530, jobresult })
  await expect
    .poll(() => call('listKubernetesClusters'))
    .toMatchObject({ kubernetescluster: [{ lasterror: expect.stringContaining('cancelled') }] })
  expect(JSON.stringify(http.logs)).not.toMatch(/KEY-|SECRET-|signature[="]/)
})
