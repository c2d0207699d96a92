/** For each seed, creates a CRD with two versions and sends a sequence of writes by several managers. */
import { createHash } from 'node:crypto'
import { canonicalJson } from '../../../src/embedded-kubernetes/control-plane/schema/json.ts'
import { eventually } from '../../support/run.ts'
import { type Outcomes, refusalOf } from '../outcomes.ts'
import type { Answer, Transport } from '../transport.ts'
import { Dice, object, type Shape } from './shapes.ts'

const SEEDS = 100
const WRITES = 24
const VERSIONS = ['v1', 'v1beta1']

const TYPES = {
  apply: 'application/apply-patch+yaml',
  merge: 'application/merge-patch+json',
  json: 'application/json-patch+json',
  whole: 'application/json',
}

export async function surveySchemas(transport: Transport): Promise<Outcomes> {
  // kube-apiserver delays a create for two seconds while its CRD is new, so all CRDs come first.
  const outcomes: Outcomes = {}
  const sequences: Sequence[] = []
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const { sequence, answer } = await defineFor(transport, seed)
    outcomes[`seed ${seed}: the CRD`] = answer.status === 201 ? '201' : refusalOf(answer)
    if (answer.status === 201) sequences.push(sequence)
  }
  for (const sequence of sequences) Object.assign(outcomes, await surveySequence(sequence))
  return { ...outcomes, ...(await surveySizes(transport)) }
}

/** `schemas` has the properties of each version. The first is stored. */
async function define(transport: Transport, group: string, schemas: readonly object[]): Promise<Answer> {
  const versions = schemas.map((properties, index) => ({
    name: VERSIONS[index],
    served: true,
    storage: index === 0,
    subresources: { status: {} },
    schema: { openAPIV3Schema: { type: 'object', properties } },
  }))
  const spec = { group, scope: 'Cluster', names: { plural: 'things', kind: 'Thing' }, versions }
  const body = JSON.stringify({ metadata: { name: `things.${group}` }, spec })
  const answer = await transport.send({
    method: 'POST',
    path: '/apis/apiextensions.k8s.io/v1/customresourcedefinitions',
    body,
  })
  const isServed = async () =>
    (await transport.send({ method: 'GET', path: `/apis/${group}/v1/things` })).status === 200
  if (answer.status === 201) await eventually(`${group} is served`, 30_000, isServed)
  return answer
}

async function defineFor(transport: Transport, seed: number) {
  const [dice, group] = [new Dice(seed), `s${seed}.example.com`]
  const shapes = { spec: object(dice, 2, ['a', 'b', 'c', 'd']), status: object(dice, 2, ['m', 'n']) }
  const stored = { spec: shapes.spec.schema, status: shapes.status.schema }
  // In the second version, the spec is the same, has another field with a default, or lacks one.
  const { d, ...fewer } = stored.spec['properties'] as Record<string, object>
  const properties = dice.pick([
    { ...fewer, d },
    { ...fewer, d },
    { ...fewer, d, e: { type: 'string', default: 'e' } },
    fewer,
  ])
  const answer = await define(transport, group, [stored, { ...stored, spec: { type: 'object', properties } }])
  return { sequence: { transport, seed, dice, group, shapes, lacksField: properties === fewer }, answer }
}

async function surveySequence(sequence: Sequence): Promise<Outcomes> {
  const outcomes: Outcomes = {}
  let resourceVersion: string | undefined
  for (let index = 1; index <= WRITES; index += 1) {
    const { title, answer } = await write(sequence, resourceVersion)
    if (answer.status < 300) resourceVersion = JSON.parse(answer.text).metadata.resourceVersion
    outcomes[`seed ${sequence.seed}, write ${index}: ${title}`] = describe(answer)
  }
  return outcomes
}

interface Sequence {
  readonly transport: Transport
  readonly seed: number
  readonly lacksField: boolean
  readonly dice: Dice
  readonly group: string
  readonly shapes: { readonly spec: Shape; readonly status: Shape }
}

/** `resourceVersion` is undefined until the object exists. */
async function write({ transport, dice, group, shapes, lacksField }: Sequence, resourceVersion: string | undefined) {
  const [version, manager] = [dice.pick([...VERSIONS, 'v1']), dice.pick(['one', 'two', 'three'])]
  const part = resourceVersion !== undefined && dice.chance(0.25) ? 'status' : 'spec'
  const type = dice.pick<keyof typeof TYPES>(
    resourceVersion ? ['apply', 'apply', 'apply', 'merge', 'json', 'whole'] : ['apply', 'whole'],
  )
  // Beside a field that is not declared, kube-apiserver reports other faults of an apply only at random.
  const value = shapes[part].value(dice.chance(0.65) || (lacksField && type === 'apply'))
  const metadata = { name: 't', ...(type === 'whole' && { resourceVersion }) }
  const whole = { apiVersion: `${group}/${version}`, kind: 'Thing', metadata, [part]: value }
  const body = { apply: whole, whole, merge: { [part]: value }, json: [{ op: 'add', path: `/${part}`, value }] }[type]
  const method = type !== 'whole' ? 'PATCH' : resourceVersion ? 'PUT' : 'POST'
  const force = type === 'apply' && dice.chance(0.5) ? '&force=true' : ''
  const route = method === 'POST' ? '' : { spec: '/t', status: '/t/status' }[part]
  const answer = await transport.send({
    method,
    path: `/apis/${group}/${version}/things${route}?fieldManager=${manager}${force}`,
    headers: { 'content-type': TYPES[type] },
    body: JSON.stringify(body),
  })
  return { title: `${manager} ${version} ${type}${force && ' forced'} ${part} ${JSON.stringify(value)}`, answer }
}

/** The keys of the result keep their order. Each manager is shown with a digest of its fields. */
function describe(answer: Answer): string {
  if (answer.status >= 300) return refusalOf(answer)
  const { metadata, spec, status } = JSON.parse(answer.text)
  const managers = (metadata.managedFields ?? []).map(
    ({ manager, operation, apiVersion, subresource = '', fieldsV1 }: Record<string, string>) =>
      [manager, operation, apiVersion?.split('/')[1], subresource, digestOf(canonicalJson(fieldsV1))].join('/'),
  )
  const result = JSON.stringify({ spec, status })
  return [
    answer.status,
    metadata.generation,
    result.length > 10_000 ? digestOf(result) : result,
    ...managers.sort(),
  ].join(' ')
}

const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 6)

/** etcd takes 1.5 MiB. An object that fits only without its managed fields loses them. */
async function surveySizes(transport: Transport): Promise<Outcomes> {
  const group = 'sizes.example.com'
  const free = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }
  await define(transport, group, [{ spec: free, status: free }])
  const path = `/apis/${group}/v1/things`
  const create = (name: string, spec: object, query = '') => {
    const body = JSON.stringify({ apiVersion: `${group}/v1`, kind: 'Thing', metadata: { name }, spec })
    return transport.send({ method: 'POST', path: path + query, body })
  }
  const manyKeys = Object.fromEntries(Array.from({ length: 900 }, (_, index) => [`k${index}`.padEnd(1000, 'k'), 1]))
  const status = JSON.stringify({ status: { a: 'a'.repeat(200_000) } })
  const answers = {
    '1.5 MB': await create('fits', { a: 'a'.repeat(1_500_000) }),
    '1.7 MB': await create('large', { a: 'a'.repeat(1_700_000) }),
    '1.7 MB in fewer characters': await create('large', { a: 'ä'.repeat(850_000) }),
    '1.7 MB in a dry run': await create('large', { a: 'a'.repeat(1_700_000) }, '?dryRun=All'),
    'large managed fields': await create('keys', manyKeys),
    'a status that no longer fits': await transport.send({
      method: 'PATCH',
      path: `${path}/fits/status`,
      headers: { 'content-type': TYPES.merge },
      body: status,
    }),
  }
  return Object.fromEntries(Object.entries(answers).map(([name, answer]) => [`size: ${name}`, describe(answer)]))
}
