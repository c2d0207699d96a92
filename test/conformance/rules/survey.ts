/** Sends a dry run for each rule of Kubernetes' validation, defaulting and default admission plugins. */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type CollectionTag, parse } from 'yaml'
import { eventually } from '../../support/run.ts'
import { collectionOf } from '../manifests/survey.ts'
import { type Outcomes, refusalOf } from '../outcomes.ts'
import type { Answer, Transport } from '../transport.ts'
import { deviations, masked } from '../updates/survey.ts'

interface Manifest {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: { readonly name: string }
}

interface Group {
  readonly object: Manifest
  /** Objects that are stored first. */
  readonly given?: readonly Manifest[]
  /** If set, the object is stored, and the cases replace it through this subresource. */
  readonly update?: string
  /** The start of each path that does not begin with a slash. */
  readonly at?: string
  /** The user who sends the cases. */
  readonly as?: string
  /** The values that each case sets, by their dotted paths, or a whole body in YAML. */
  readonly cases: Readonly<Record<string, object | string>>
}

/** `!repeat [3, a]` is `aaa`, and `!times [2, a]` is `[a, a]`. */
const TAGS = Object.entries({
  '!repeat': (count: number, text: string) => text.repeat(count),
  '!times': (count: number, item: unknown) => Array(count).fill(item),
}).map(
  ([tag, make]): CollectionTag => ({
    tag,
    collection: 'seq',
    resolve: (list) => make(...(list.toJSON() as [number, string])),
  }),
)

export async function surveyRules(transport: Transport): Promise<Outcomes> {
  const outcomes: Outcomes = {}
  // The last file adds a default PriorityClass, which would act on pods.
  for (const file of readdirSync(import.meta.dirname)
    .filter((name) => name.endsWith('.yaml'))
    .sort()
    .reverse()) {
    const text = readFileSync(join(import.meta.dirname, file), 'utf8')
    for (const group of parse(text, { customTags: TAGS, merge: true, maxAliasCount: -1 }))
      Object.assign(outcomes, await surveyGroup(transport, group))
  }
  return outcomes
}

async function surveyGroup(
  transport: Transport,
  { object, given = [], update, at, as, cases }: Group,
): Promise<Outcomes> {
  for (const other of given) await store(transport, other)
  const { apiVersion, kind, metadata } = object
  const [method, route] = update === undefined ? ['POST', ''] : ['PUT', `/${metadata.name}${update && '/'}${update}`]
  const path = `${await collectionOf(transport, apiVersion, kind)}${route}?dryRun=All`
  const base = update === undefined ? object : await store(transport, object)
  const send = (body: object | string) => {
    const isYaml = typeof body === 'string'
    const headers = { ...(as && { 'impersonate-user': as }), ...(isYaml && { 'content-type': 'application/yaml' }) }
    return transport.send({ method, path, headers, body: isYaml ? body : JSON.stringify(body) })
  }
  const title = `${method} ${apiVersion} ${kind} ${route || metadata.name}`
  // A new role takes a moment to count.
  const plain = await eventually(`${path} accepts ${metadata.name}`, 10_000, async () => {
    const answer = await send(base)
    return answer.status < 300 && answer
  })
  const outcomes = { [title]: describe(plain, base) }
  for (const [name, values] of Object.entries(cases))
    outcomes[`${title}: ${name}`] = describe(
      await send(typeof values === 'string' ? values : changed(base, values, at)),
      JSON.parse(plain.text),
    )
  return outcomes
}

async function store(transport: Transport, object: Manifest): Promise<object> {
  const path = await collectionOf(transport, object.apiVersion, object.kind)
  const { status, text } = await transport.send({ method: 'POST', path, body: JSON.stringify(object) })
  if (status !== 201) throw new Error(`${path} was refused: ${text}`)
  return JSON.parse(text)
}

function changed(base: object, values: object, at?: string): object {
  const copy = JSON.parse(JSON.stringify(base))
  for (const [path, value] of Object.entries(structuredClone(values))) {
    const names = (path.startsWith('/') || at === undefined ? path.replace('/', '') : `${at}.${path}`).split('.')
    const last = names.pop()!
    names.reduce((owner, name) => (owner[name] ??= {}), copy)[last] = value
  }
  return copy
}

/** A refusal, or how the result differs from `base`. */
function describe(answer: Answer, base: object): string {
  if (answer.status >= 300) return masked(refusalOf(answer))
  const [before, after] = [base, JSON.parse(answer.text)].map((object) =>
    JSON.parse(masked(JSON.stringify(object, (key, value) => (VOLATILE.test(key) ? undefined : value)))),
  )
  return [answer.status, ...deviations(before, after, '')].join(' ')
}

/** Dry runs get made-up addresses and ports. */
const VOLATILE = /^(managedFields|resourceVersion|clusterIPs?|nodePort|healthCheckNodePort)$/
