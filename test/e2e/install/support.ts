import { type RequestOptions, request } from 'node:https'
import { text } from 'node:stream/consumers'
import { blockUnder } from '../../support/harness/manual.ts'

/** The commands under a heading of a guide. */
export const commandsUnder = (guide: string, heading: string): string =>
  `${blockUnder(guide, heading).lines.join('\n')}\n`

export const guideEnvironment = (kubeconfig: string): Record<string, string> => ({
  KUBECONFIG: kubeconfig,
  KOBE_IMAGE: 'localhost/kobe',
})

/** The target in the Secret kobe-admin. */
export interface AdminTarget {
  readonly endpoint: string
  readonly token: string
  readonly ca_data?: string
}

/** One request on a new connection. @throws Error unless the status is 2xx */
export function callApi(options: RequestOptions & { token: string; name?: string }, body?: object): Promise<string> {
  const host = options.name === undefined ? {} : { host: options.name }
  const headers = { authorization: `Bearer ${options.token}`, 'content-type': 'application/json', ...host }
  return new Promise((resolve, reject) => {
    const sent = request({ path: '/v1/pools', ...options, headers, agent: false }, (response) => {
      const status = response.statusCode ?? 500
      text(response).then((said) => (status < 300 ? resolve(said) : reject(new Error(`${status} ${said}`))), reject)
    })
    sent.on('error', reject).end(body && JSON.stringify(body))
  })
}

const pluralOf = (kind: string): string => `${kind.toLowerCase().replace(/s$/, 'se').replace(/cy$/, 'cie')}s`

/** Stands in for the CRD of another project, and accepts any spec. */
export const openCrd = (group: string, kind: string, version = 'v1') => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  // Groups under k8s.io need the annotation.
  metadata: { name: `${pluralOf(kind)}.${group}`, annotations: { 'api-approved.kubernetes.io': 'unapproved' } },
  spec: {
    group,
    scope: 'Namespaced',
    names: { kind, plural: pluralOf(kind) },
    versions: [
      {
        name: version,
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
})
