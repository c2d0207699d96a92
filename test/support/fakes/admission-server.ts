/** A server for admission and conversion webhooks on loopback. The first segment of a request's path chooses its behaviour. */
import { once } from 'node:events'
import type { ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import { type AddressInfo, connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { createPki, type Pki } from '../../../src/pki/index.ts'

// biome-ignore lint/suspicious/noExplicitAny: webhooks reach into objects of any kind.
type Json = any

/** Returns the `response` of the review, without its UID. It returns undefined if it has written the answer itself, or never answers. */
export type Behaviour = (
  request: Json,
  argument: string,
  http: ServerResponse,
) => Promise<object | undefined> | object | undefined

export const patched = (...operations: object[]): object => ({
  allowed: true,
  patchType: 'JSONPatch',
  patch: Buffer.from(JSON.stringify(operations)).toString('base64'),
})

const raw =
  (status: number, type: string, body: string, headers: object = {}): Behaviour =>
  (_request, _argument, http) => {
    http.writeHead(status, { 'content-type': type, ...headers }).end(body)
    return undefined
  }

/** Machines have `spec.host` and `spec.port` in v1beta1, and `spec.endpoint` in v1beta2. */
function convertMachine({ spec, ...machine }: Json, apiVersion: string): object {
  if (spec === undefined) return { ...machine, apiVersion }
  const { host, port, endpoint, ...rest } = spec
  if (apiVersion.endsWith('/v1beta2'))
    return { ...machine, apiVersion, spec: { ...rest, ...(host && { endpoint: `${host}:${port ?? 443}` }) } }
  const [name, number] = endpoint?.split(':') ?? []
  return { ...machine, apiVersion, spec: { ...rest, ...(name && { host: name, port: Number(number) }) } }
}

const SPOILERS: Readonly<Record<string, (machine: Json) => Json[]>> = {
  lose: () => [],
  rename: (machine) => [{ ...machine, metadata: { ...machine.metadata, name: 'other' } }],
  version: (machine) => [{ ...machine, apiVersion: 'other.example.com/v1' }],
  label: (machine) => [
    {
      ...machine,
      metadata: { ...machine.metadata, labels: { seen: 'yes' }, finalizers: ['a.example.com/b'] },
      unknown: 1,
    },
  ],
}

/** The annotation `convert` of a machine makes its conversion to v1beta2 go wrong. */
const convert: Behaviour = ({ objects, desiredAPIVersion }) => {
  const instruction = (machine: Json) =>
    desiredAPIVersion.endsWith('/v1beta2') ? machine.metadata?.annotations?.convert : ''
  if (objects.some((machine: Json) => instruction(machine) === 'refuse'))
    return { result: { status: 'Failure', message: 'this machine has no endpoint' } }
  const convertedObjects = objects.flatMap((machine: Json) => {
    const converted = convertMachine(machine, desiredAPIVersion)
    return SPOILERS[instruction(machine)]?.(converted) ?? [converted]
  })
  return { result: { status: 'Success' }, convertedObjects }
}

const CAUSE = { reason: 'FieldValueInvalid', message: 'Invalid value: 9: too many', field: 'spec.size' }

const BEHAVIOURS: Readonly<Record<string, Behaviour>> = {
  allow: () => ({ allowed: true }),
  deny: () => ({ allowed: false, status: { code: 403, message: 'not today' }, warnings: ['think again'] }),
  'deny-bare': () => ({ allowed: false }),
  'deny-reason': () => ({ allowed: false, status: { code: 200, reason: 'Unwanted' } }),
  'deny-details': () => ({
    allowed: false,
    status: {
      code: 422,
      reason: 'Invalid',
      message: 'it is invalid',
      details: { name: 'a', kind: 'Thing', causes: [CAUSE] },
    },
  }),
  warn: () => ({ allowed: true, warnings: ['first', 'second "quoted"', 'first'], auditAnnotations: { seen: 'yes' } }),
  /** Appends its argument to `data.trail`. */
  append: ({ object }, argument) =>
    patched({ op: 'add', path: '/data/trail', value: (object.data.trail ?? '') + argument }),
  /** Applies the patch in the annotation `patch`. */
  patch: ({ object, oldObject }) => patched(...JSON.parse((object ?? oldObject).metadata.annotations.patch)),
  'double-replicas': ({ object }) => patched({ op: 'add', path: '/spec/replicas', value: 2 * object.spec.replicas }),
  'no-patch-type': () => ({ ...patched({ op: 'add', path: '/data', value: {} }), patchType: undefined }),
  'wrong-uid': () => ({ allowed: true, uid: 'other' }),
  'no-response': raw(200, 'application/json', '{"kind":"AdmissionReview","apiVersion":"admission.k8s.io/v1"}'),
  crash: raw(500, 'text/plain', 'out of order\n'),
  busy: raw(503, 'text/plain', 'busy'),
  empty: raw(200, 'application/json', ''),
  redirect: raw(307, 'text/plain', '', { location: '/allow' }),
  hang: () => undefined,
  convert,
}

export interface WebhookServer extends AsyncDisposable {
  /** `https://127.0.0.1:port` */
  readonly url: string
  readonly port: number
  /** A port that refuses connections, and that nobody else can take while the server runs. */
  readonly closedPort: number
  /** PEM in base64. */
  readonly caBundle: string
  /** Its own certificate, in the same form. */
  readonly leafBundle: string
  /** What it was sent, oldest first. A path includes the query. */
  readonly received: Array<{ path: string; review: Json }>
}

let keys: Promise<Pki> | undefined

/** Its certificate is valid for 127.0.0.1 and for the Service `default/hook`. */
export async function startWebhookServer(more: Readonly<Record<string, Behaviour>> = {}): Promise<WebhookServer> {
  keys ??= createPki({ hosts: ['hook.default.svc'] })
  const { servingCert: cert, servingKey: key, caCert } = await keys
  const received: WebhookServer['received'] = []
  async function answer(path: string, body: string, http: ServerResponse): Promise<void> {
    const review = JSON.parse(body)
    received.push({ path, review })
    const [, name = '', argument = ''] = path.split(/[/?]/)
    const behaviour = more[name] ?? BEHAVIOURS[name] ?? raw(404, 'text/plain', '404 page not found')
    const response = await behaviour(review.request, argument, http)
    if (response === undefined) return
    const { apiVersion, kind, request } = review
    http
      .setHeader('content-type', 'application/json')
      .end(JSON.stringify({ apiVersion, kind, response: { uid: request.uid, ...response } }))
  }
  const server = createServer({ cert, key }, (request, http) => {
    text(request)
      .then((body) => answer(request.url ?? '', body, http))
      .catch((error: unknown) => http.writeHead(500).end(String(error)))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  // The local end of a connection holds its port without listening on it.
  const holder = connect({ host: '127.0.0.1', port, localAddress: '127.0.0.1' }).on('error', () => undefined)
  await once(holder, 'connect')
  return {
    closedPort: holder.localPort ?? 0,
    url: `https://127.0.0.1:${port}`,
    port,
    caBundle: Buffer.from(caCert).toString('base64'),
    leafBundle: Buffer.from(cert).toString('base64'),
    received,
    async [Symbol.asyncDispose]() {
      holder.destroy()
      const closed = new Promise((resolve) => server.close(resolve))
      server.closeAllConnections()
      await closed
    },
  }
}

/** A webhook for the creation of ConfigMaps, with `fields` on top. */
export function webhookAt(
  { url, caBundle }: Pick<WebhookServer, 'url' | 'caBundle'>,
  path: string,
  fields: object = {},
): object {
  return {
    name: `${path.replaceAll('/', '-')}.example.com`,
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    clientConfig: { url: `${url}/${path}`, caBundle },
    rules: [rule('configmaps', 'CREATE')],
    ...fields,
  }
}

/** `resource` is written as in `deployments/scale.apps`. */
export function rule(resource: string, ...operations: string[]): object {
  const [name, ...group] = resource.split('.')
  return { apiGroups: [group.join('.')], apiVersions: ['*'], resources: [name], operations }
}

export function configuration(type: 'Mutating' | 'Validating', name: string, webhooks: readonly object[]): object {
  return {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: `${type}WebhookConfiguration`,
    metadata: { name },
    webhooks,
  }
}

export const MUTATING = '/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations'
export const VALIDATING = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations'

/** The CRD of the kind that the path `/convert` converts. It stores v1beta1. */
export function machinesCrd(group: string, clientConfig: object): object {
  const version = (name: string, fields: object) => ({
    name,
    served: true,
    storage: name === 'v1beta1',
    subresources: { status: {}, scale: { specReplicasPath: '.spec.replicas', statusReplicasPath: '.status.replicas' } },
    schema: {
      openAPIV3Schema: {
        type: 'object',
        properties: {
          spec: { type: 'object', properties: { ...fields, replicas: { type: 'integer' } } },
          status: { type: 'object', properties: { replicas: { type: 'integer' } } },
        },
      },
    },
  })
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `machines.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { plural: 'machines', singular: 'machine', kind: 'Machine' },
      conversion: { strategy: 'Webhook', webhook: { conversionReviewVersions: ['v1'], clientConfig } },
      versions: [
        version('v1beta1', { host: { type: 'string' }, port: { type: 'integer' } }),
        version('v1beta2', { endpoint: { type: 'string' } }),
      ],
    },
  }
}
