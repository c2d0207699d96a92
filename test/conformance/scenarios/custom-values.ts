/** Values in custom objects that are easily lost or refused. */
import { applyPatch, del, get, jsonPatch, mergePatch, post, type Scenario, type Step, TABLE } from '../scenario.ts'
import { CRDS, crd, crdVersion } from './objects.ts'

const GROUP = '{ns}.example.com'
const DEFINITION = `${CRDS}/things.${GROUP}`
const THINGS = `/apis/${GROUP}/v1/namespaces/{ns}/things`
const LARGE = '9007199254740993'

/** As text, because large integers would be rounded here too. */
const thing = (name: string, spec: string) =>
  `{"apiVersion":"${GROUP}/v1","kind":"Thing","metadata":{"name":"${name}"},"spec":${spec}}`
const version = (name: string, properties: object, rest = {}) =>
  crdVersion(name, { spec: { type: 'object', properties } }, rest)
const rules = (...texts: string[]) => ({ 'x-kubernetes-validations': texts.map((rule) => ({ rule })) })

function scenario(name: string, versions: readonly Record<string, unknown>[], steps: readonly Step[]): Scenario {
  const define = post(CRDS, crd({ group: GROUP, plural: 'things', kind: 'Thing', versions }), {
    pick: ({ spec }) => spec,
  })
  return { name, fromInstalledRelease: true, steps: [define, get(THINGS, { until: 200 }), ...steps] }
}

const FREE = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }
const INTEGERS = {
  odd: { type: 'integer', format: 'int64', ...rules('self % 2 != 0') },
  set: { type: 'array', 'x-kubernetes-list-type': 'set', items: { type: 'integer' } },
  text: { type: 'string' },
  free: FREE,
}
/** The Service does not exist. */
const WEBHOOK = { conversionReviewVersions: ['v1'], clientConfig: { service: { namespace: '{ns}', name: 'absent' } } }

export const customValueScenarios: readonly Scenario[] = [
  scenario(
    'large-integers',
    [version('v1', INTEGERS, { additionalPrinterColumns: [{ name: 'Odd', type: 'integer', jsonPath: '.spec.odd' }] })],
    [
      post(THINGS, thing('a', `{"odd":${LARGE},"free":{"min":-9223372036854775808}}`)),
      mergePatch(`${THINGS}/a`, `{"spec":{"odd":${LARGE}}}`),
      mergePatch(`${THINGS}/a`, '{"spec":{"odd":9223372036854775807}}'),
      jsonPatch(`${THINGS}/a`, [{ op: 'copy', from: '/spec/odd', path: '/spec/free/copy' }]),
      applyPatch(`${THINGS}/a?fieldManager=one`, `---\n${thing('a', `{"set":[9007199254740992,${LARGE}]}`)}`),
      get(THINGS, { headers: { accept: TABLE }, pick: ({ rows }) => rows[0].cells }),
      post(THINGS, thing('b', `{"set":[${LARGE},${LARGE}]}`)),
      post(THINGS, thing('b', `{"text":${LARGE}}`), { statusOnly: true }),
    ],
  ),
  scenario(
    'optional-null',
    [
      version('v1', {
        name: {
          type: 'string',
          maxLength: 63,
          ...rules("self == '' || format.dns1123Label().validate(self) == null", 'null != optional.of(self)'),
        },
      }),
    ],
    ['', 'good', 'Not Good'].map((name, index) =>
      post(THINGS, thing(`t${index}`, JSON.stringify({ name })), { statusOnly: true }),
    ),
  ),
  scenario(
    'embedded-metadata',
    [version('v1', { inner: { ...FREE, 'x-kubernetes-embedded-resource': true } })],
    ['Strict', 'Warn'].map((mode) =>
      post(
        `${THINGS}?fieldValidation=${mode}`,
        thing('a', '{"inner":{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a","lables":{}},"other":1}}'),
      ),
    ),
  ),
  scenario(
    'embedded-validation',
    [version('v1', { inner: { ...FREE, 'x-kubernetes-embedded-resource': true } })],
    [
      { labels: { a: 'not valid' } },
      { annotations: { 'not valid': '' } },
      { name: 'a/b' },
      { finalizers: ['not valid'] },
      { name: 'Any_Name', labels: { a: 'b' }, finalizers: ['plain'] },
      {},
    ].map((metadata) =>
      post(`${THINGS}?dryRun=All`, thing('a', JSON.stringify({ inner: { apiVersion: 'v1', kind: 'Pod', metadata } })), {
        pick: ({ details }) => details?.causes.map(({ field }: { field: string }) => field) ?? [],
      }),
    ),
  ),
  scenario(
    'terminating-definition',
    [version('v1', {})],
    [
      post(THINGS, thing('a', '{}')),
      mergePatch(`${THINGS}/a`, { metadata: { finalizers: ['example.com/hold'] } }),
      del(DEFINITION, undefined, { statusOnly: true }),
      post(`${THINGS}?dryRun=All`, thing('b', '{}'), { until: 403 }),
      applyPatch(`${THINGS}/b?fieldManager=one`, thing('b', '{}')),
    ],
  ),
  scenario(
    'conversion-unavailable',
    [version('v1', { host: { type: 'string' } }), version('v2', { endpoint: { type: 'string' } }, { storage: false })],
    [
      post(THINGS, thing('a', '{"host":"a.example"}')),
      mergePatch(DEFINITION, { spec: { conversion: { strategy: 'Webhook', webhook: WEBHOOK } } }, { statusOnly: true }),
      get(`${THINGS.replace('/v1/', '/v2/')}/a`, { until: 500, statusOnly: true }),
      mergePatch(`${THINGS.replace('/v1/', '/v2/')}/a`, { metadata: { labels: { a: 'b' } } }, { statusOnly: true }),
      get(`${THINGS}/a`),
    ],
  ),
]
