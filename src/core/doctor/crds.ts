/**
 * Compares Kobe's CRDs with the schemas that the host cluster serves. Only fields and values that the host lacks are
 * reported, because a newer CRD does no harm.
 */
import type { CustomResourceDefinition } from '../../api/builtin/extensions.ts'
import type { Draft } from '../../api/resource.ts'
import { isRecord } from '../../base/is-record.ts'
import { plural } from '../../base/plural.ts'
import { someOf } from '../../base/some-of.ts'
import { error, orOk, type Verdict } from './finding.ts'

const FIX =
  'run `helm upgrade` with crds.enabled=true; without Helm, run `kubectl apply -k deploy/crds` or restart Kobe without --no-install-crds'

/**
 * Returns an error for each CRD that is missing or outdated. `document` is the host's OpenAPI v3 document for Kobe's
 * API group, or undefined if the host has none.
 */
export function judgeCrds(wanted: readonly Draft<CustomResourceDefinition>[], document: unknown): Verdict[] {
  const schemas = Object.entries(fieldsOf(fieldsOf(fieldsOf(document)['components'])['schemas']))
  const servedOf = (kind: string) => schemas.find(([name]) => name.endsWith(`.${kind}`))?.[1]
  const absent = wanted.filter(({ spec }) => servedOf(spec.names.kind) === undefined)
  const outdated = wanted.flatMap(({ metadata, spec }) => {
    const served = servedOf(spec.names.kind)
    const lacking = served === undefined ? [] : lackingIn(served, spec.versions[0]?.schema?.openAPIV3Schema, '')
    return lacking.length === 0
      ? []
      : error(`the CRD ${metadata.name} is outdated: it lacks ${someOf(lacking, 5)}`, FIX)
  })
  const kinds = absent.map(({ spec }) => spec.names.kind).join(', ')
  const missing = absent.length === 0 ? [] : [error(`the host has no CRD for ${kinds}`, FIX)]
  return orOk([...missing, ...outdated], `${plural(wanted.length, 'CRD')} have every field of this version`)
}

const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> => (isRecord(value) ? value : {})

/** Returns the fields that the host would drop, and the values that it would refuse. */
function lackingIn(servedSchema: unknown, wantedSchema: unknown, path: string): string[] {
  if (!isRecord(wantedSchema) || path === '.metadata') return []
  if (!isRecord(servedSchema)) return [path.slice(1)]
  const served = servedSchema['enum']
  const wanted = wantedSchema['enum']
  const refused = Array.isArray(served) && Array.isArray(wanted) ? wanted.filter((one) => !served.includes(one)) : []
  return [
    ...refused.map((value) => `the value ${value} of ${path.slice(1)}`),
    ...Object.entries(fieldsOf(wantedSchema['properties'])).flatMap(([name, child]) =>
      lackingIn(fieldsOf(servedSchema['properties'])[name], child, `${path}.${name}`),
    ),
    ...lackingIn(servedSchema['items'], wantedSchema['items'], `${path}[]`),
    ...lackingIn(servedSchema['additionalProperties'], wantedSchema['additionalProperties'], `${path}.*`),
  ]
}
