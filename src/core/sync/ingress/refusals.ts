/**
 * Finds the reasons why a guest's Ingress may not be copied to the host. The whole Ingress is then refused instead of
 * being copied in part: without an annotation that requires a login, for example, it would be open to everyone.
 */
import type { Service } from '../../../api/builtin/core.ts'
import type { Ingress } from '../../../api/builtin/networking.ts'
import { unparked } from '../services/address.ts'
import { hasSelector } from '../services/host-copy.ts'
import type { IngressSettings } from '../settings.ts'

export const CLASS_ANNOTATION = 'kubernetes.io/ingress.class'

/**
 * The annotations that never cause a refusal. Deployment tools keep their records in them, or they request a
 * certificate, which the host's ingress controller already has.
 */
const ALWAYS_IGNORED = [
  CLASS_ANNOTATION,
  'kubectl.kubernetes.io/*',
  'kubernetes.io/change-cause',
  'kubernetes.io/description',
  'config.kubernetes.io/*',
  'config.k8s.io/*',
  'helm.sh/*',
  'meta.helm.sh/*',
  'argocd.argoproj.io/*',
  'kustomize.toolkit.fluxcd.io/*',
  'kapp.k14s.io/*',
  'cert-manager.io/*',
  'acme.cert-manager.io/*',
  'kubernetes.io/tls-acme',
]

/**
 * Matches the paths that are allowed. Ingress controllers put the path into their configuration, where a quote or a
 * brace could begin a rule for another host.
 */
const PLAIN_PATH = /^[\w/.~%:@!$&*+,=()|?^[\]-]*$/

/** Matches the annotations that make ingress-nginx read every path of a host as a regular expression. */
const REGEX_ANNOTATION = /\/(use-regex|rewrite-target)$/

/**
 * Estimates whether nginx could compile the path as a regular expression. One invalid pattern fails every later reload
 * of the controller, for all of its hosts. The check adjusts for nginx's PCRE, which unlike JavaScript has inline flags
 * and possessive quantifiers, has no empty character class, and is strict about POSIX classes.
 */
function compiles(path: string): boolean {
  if (/\[\^?\]|\[[:.=].*[:.=]\]/.test(path)) return false
  try {
    return Boolean(new RegExp(path.replace(/\(\?i\)/g, '').replace(/(?<=[^*+?][*+?])\+/g, '')))
  } catch (error) {
    if (error instanceof SyntaxError) return false
    throw error
  }
}

const mayBePattern = ({ annotations = {}, allowedAnnotations = [] }: IngressSettings): boolean =>
  [...Object.keys(annotations), ...allowedAnnotations].some((key) => REGEX_ANNOTATION.test(key))

const MAX_LABEL_LENGTH = 63

export const pathsOf = ({ spec }: Ingress) => (spec?.rules ?? []).flatMap(({ http }) => http?.paths ?? [])

/** Returns a sentence for each reason to refuse the Ingress. `services` are the guest's Services that it refers to. */
export function refusalsOf(ingress: Ingress, services: readonly Service[], settings: IngressSettings): string[] {
  const { host } = settings
  const hosts = (ingress.spec?.rules ?? []).map((rule) => rule.host ?? '')
  const paths = pathsOf(ingress)
  const lines: [readonly string[], (list: string) => string][] = [
    [
      hosts.filter((one) => !isOwnHost(one, host)).map((one) => one || 'every host'),
      (list) => `It may not serve ${list}. Use the host ${host}, or PREFIX-${host}.`,
    ],
    [
      hosts.filter((one) => isOwnHost(one, host) && one.indexOf('.') > MAX_LABEL_LENGTH),
      (list) =>
        `DNS cannot resolve ${list}. Use a prefix of at most ${MAX_LABEL_LENGTH - 1 - host.indexOf('.')} characters.`,
    ],
    [ingress.spec?.defaultBackend ? [host] : [], (own) => `It may not have a defaultBackend. Add a rule for ${own}.`],
    [
      Object.keys(ingress.metadata.annotations ?? {}).filter((key) => !isAccepted(key, settings)),
      (list) =>
        `The pool does not allow the annotations ${list}. Remove them, or have them added to its allowedAnnotations or ignoredAnnotations.`,
    ],
    [
      paths.flatMap(({ path = '' }) => (PLAIN_PATH.test(path) ? [] : path)),
      (list) => `A path may not have quotes, spaces, braces, backslashes, ; or #: ${list}.`,
    ],
    [
      paths.flatMap(({ path = '' }) => (mayBePattern(settings) && !compiles(path) ? path : [])),
      (list) => `The controller may read paths as regular expressions, and cannot compile ${list}.`,
    ],
    [
      paths.flatMap(({ backend }) => backend.resource?.kind ?? []),
      (list) => `A backend must be a Service, not ${list}.`,
    ],
    [
      services.filter((service) => !selectsPods(service)).map(({ metadata }) => metadata.name),
      (list) => `A Service must select pods, and ${list} does not.`,
    ],
  ]
  return lines.flatMap(([found, sentence]) => (found.length === 0 ? [] : sentence([...new Set(found)].join(', '))))
}

/**
 * Reports whether `name` is the member's host name, or `PREFIX-` followed by that name. The prefix may have no dot, so
 * that the pool's wildcard certificate covers the name.
 */
const isOwnHost = (name: string, own: string): boolean =>
  name === own || (name.endsWith(`-${own}`) && /^[a-z0-9-]+$/.test(name.slice(0, -own.length)))

function isAccepted(
  key: string,
  { annotations = {}, allowedAnnotations = [], ignoredAnnotations = [] }: IngressSettings,
) {
  const matches = (pattern: string): boolean =>
    pattern.endsWith('*') ? key.startsWith(pattern.slice(0, -1)) : key === pattern
  return (
    allowedAnnotations.includes(key) ||
    Object.hasOwn(annotations, key) ||
    [...ALWAYS_IGNORED, ...ignoredAnnotations].some(matches)
  )
}

/**
 * Reports whether the Service selects pods. With any other Service the guest chooses the addresses, and could reach
 * forbidden targets, such as other guests, through the ingress controller.
 */
function selectsPods(service: Service): boolean {
  const { spec } = unparked(service)
  return spec?.type !== 'ExternalName' && hasSelector(spec)
}
