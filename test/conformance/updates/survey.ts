/** Stores an object of every built-in kind, and sends each single change as a dry run to the object and to its subresources. */
import { isDeepStrictEqual } from 'node:util'
import { isRecord } from '../../../src/base/is-record.ts'
import { builtinResources } from '../../../src/embedded-kubernetes/control-plane/builtin/index.ts'
import { REF_PREFIX } from '../../../src/embedded-kubernetes/control-plane/builtin/schemas.ts'
import {
  apiVersionOf,
  type ResourceDefinition,
} from '../../../src/embedded-kubernetes/control-plane/registry/resource-definition.ts'
import { outcomeOf, readManifests } from '../manifests/survey.ts'
import { type Answer, type Endpoint, Transport } from '../transport.ts'
import { changesOf } from './changes.ts'

/** By `Kind/name[/subresource]`, then by change. */
export type Outcomes = Record<string, Record<string, string>>

/** The changes that each route gets: all of its own part, and a few of those that it should ignore. */
const ROUTES: Readonly<Record<string, RegExp>> = {
  '': /^\.(?!status\.|apiVersion |kind |metadata )/,
  status: /^\.(status|metadata\.|spec )/,
  approval: /^\.(status|metadata\.|spec )/,
  finalize: /^\.(spec|metadata\.|status )/,
  scale: /^\.(spec|status)/,
  resize: /^\.(metadata\.|spec\.(initC|c)ontainers\[\d\]\.(res(ources|izePolicy)|image ))/,
  ephemeralcontainers: /^\.(metadata\.|spec\.(ephemeralContainers|containers ))/,
}

const SCALE = { $ref: `${REF_PREFIX}io.k8s.api.autoscaling.v1.Scale` }

interface Subject {
  readonly title: string
  readonly path: string
  readonly definition: ResourceDefinition
}

/** `isWanted` selects by the position of a change. */
export async function surveyUpdates(endpoint: Endpoint, isWanted = (_index: number) => true): Promise<Outcomes> {
  const transport = new Transport(endpoint)
  const outcomes: Outcomes = {}
  try {
    for (const subject of await storeAll(transport)) {
      const { other, ...common } = subject.definition.subresources
      for (const route of Object.keys(ROUTES).filter((name) => name === '' || name in { ...common, ...other }))
        outcomes[`${subject.title}${route && '/'}${route}`] = await surveyRoute(transport, subject, route, isWanted)
    }
    return outcomes
  } finally {
    transport.close()
  }
}

function send(transport: Transport, method: string, path: string, body: unknown): Promise<Answer> {
  const headers = { 'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json' }
  return transport.send({ method, path, headers, body: JSON.stringify(body) })
}

export async function storeAll(transport: Transport, isWanted = (_kind: string) => true): Promise<Subject[]> {
  const subjects: Subject[] = []
  for (const manifest of [...readManifests(import.meta.dirname), ...readManifests()])
    if (isWanted(manifest.kind)) subjects.push(await store(transport, manifest))
  const missing = builtinResources().find(
    (kind) =>
      kind.verbs.includes('update') && isWanted(kind.kind) && !subjects.some(({ definition }) => definition === kind),
  )
  if (missing !== undefined) throw new Error(`objects.yaml needs a ${missing.kind} of ${missing.version}`)
  return subjects
}

type Manifest = ReturnType<typeof readManifests>[number] & { readonly patches?: object }

/** The field `patches` of a manifest holds what is then written through each subresource. */
async function store(transport: Transport, { patches = {}, ...object }: Manifest): Promise<Subject> {
  const { apiVersion, kind, metadata } = object
  const definition = builtinResources().find(
    (one) => one.kind === kind && apiVersionOf(one.group, one.version) === apiVersion,
  )!
  // These two would act on the other objects.
  const namespace = /^(LimitRange|ResourceQuota)$/.test(kind) ? 'kube-public' : 'default'
  const scope = definition.namespaced ? `namespaces/${namespace}/` : ''
  const collection = `/${definition.group === '' ? 'api' : 'apis'}/${apiVersion}/${scope}${definition.plural}`
  const path = `${collection}/${metadata.name}`
  const answers = [await send(transport, 'POST', collection, object)]
  for (const [route, patch] of Object.entries(patches))
    answers.push(await send(transport, 'PATCH', `${path}/${route}`, patch))
  const refusal = answers.find(({ status }) => status >= 300)
  if (refusal !== undefined) throw new Error(`${path} was refused: ${refusal.text}`)
  return { title: `${kind}/${metadata.name}`, path, definition }
}

async function surveyRoute(
  transport: Transport,
  { path, definition }: Subject,
  route: string,
  isWanted: (index: number) => boolean,
) {
  const stored = objectOf(await transport.send({ method: 'GET', path: route === 'scale' ? `${path}/scale` : path }))
  const url = `${path}${route && '/'}${route}?dryRun=All`
  const changes = changesOf(route === 'scale' ? SCALE : definition.schema(), stored).filter(({ name }) =>
    ROUTES[route]?.test(name),
  )
  const outcomes: Record<string, string> = {}
  for (const { name, value } of changes.filter((_, index) => isWanted(index))) {
    const put = describe(await send(transport, 'PUT', url, value), stored, value)
    const patch =
      route === 'finalize'
        ? put
        : describe(await send(transport, 'PATCH', url, mergePatch(stored, value)), stored, value)
    outcomes[name] = put === patch ? put : `${put} | ${patch}`
  }
  return outcomes
}

function objectOf({ text }: Answer): object {
  const object = JSON.parse(text)
  delete object.metadata.managedFields
  return object
}

function mergePatch(old: unknown, next: unknown): unknown {
  if (!isRecord(old) || !isRecord(next)) return next ?? null
  const changed = Object.keys({ ...old, ...next }).filter((key) => !isDeepStrictEqual(old[key], next[key]))
  return Object.fromEntries(changed.map((key) => [key, mergePatch(old[key], next[key])]))
}

/** A refusal with the fields that it names, or how the result differs from what was sent. */
function describe(answer: Answer, stored: object, sent: unknown): string {
  if (answer.status !== 200) return outcomeOf(answer)
  const result = objectOf(answer)
  if (isDeepStrictEqual(result, stored)) return '200 unchanged'
  return masked(['200', ...deviations(sent, result, '')].join(' '))
    .replaceAll('"NOW"', 'NOW')
    .replace(/(odePort=)(?!3008[0-2])\d+/g, '$1ANY')
    .replace(/"10\.(9[6-9]|1[01]\d)\.[\d.]+"/g, 'IP')
}

/** Hides the times and UIDs that a server chose. */
export const masked = (text: string): string =>
  text.replace(/"20(?!19|20|21)[\d-]+T[\d:]+Z"/g, '"NOW"').replace(/[\da-f]{8}-[\da-f-]{27}/g, 'UID')

export function deviations(sent: unknown, result: unknown, path: string): string[] {
  if (isDeepStrictEqual(sent, result)) return []
  if (!(result instanceof Object)) return [`${path}=${JSON.stringify(result)}`]
  const [before, after] = [{ ...Object(sent) }, { ...Object(result) }]
  const keys = Object.keys({ ...before, ...after }).sort()
  if (keys.length === 0) return [`${path}=${JSON.stringify(result)}`]
  return keys.flatMap((key) => deviations(before[key], after[key], `${path}.${key}`))
}
