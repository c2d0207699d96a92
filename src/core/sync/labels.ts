/**
 * Translates a guest's labels and selectors for the host. The labels get different keys there, so that no controller,
 * policy or webhook of the host selects a guest's pod by chance.
 */
import type { LabelSelector } from '../../base/label-selector.ts'
import { hashedName, NAMESPACE_LABEL } from './names.ts'

type Labels = Readonly<Record<string, string>>

export const GUEST_LABEL_PREFIX = 'guest.kobe.kunobi.ninja/'

export const hostLabelKey = (key: string): string =>
  `${GUEST_LABEL_PREFIX}${hashedName(key.slice(key.indexOf('/') + 1), key)}`

/** Returns the host's form of a pod's labels or a Service's selector, with an added label for the guest namespace. */
export function hostLabels(namespace: string, labels: Labels = {}): Record<string, string> {
  const translated = Object.entries(labels).map(([key, value]) => [hostLabelKey(key), value])
  return { ...Object.fromEntries(translated), [NAMESPACE_LABEL]: namespace }
}

/** Returns a selector for the host pods of the guest pods that `selector` selects in the given guest namespaces. */
export function hostSelector(namespaces: readonly string[] | 'all', selector: LabelSelector): LabelSelector {
  const { matchLabels = {}, matchExpressions = [] } = selector
  // `In` needs at least one value, so an empty list of namespaces becomes `['']`, which matches none.
  const inNamespaces =
    namespaces === 'all'
      ? { key: NAMESPACE_LABEL, operator: 'Exists' }
      : { key: NAMESPACE_LABEL, operator: 'In', values: namespaces.length === 0 ? [''] : namespaces }
  return {
    matchExpressions: [
      inNamespaces,
      ...Object.entries(matchLabels).map(([key, value]) => ({
        key: hostLabelKey(key),
        operator: 'In',
        values: [value],
      })),
      ...matchExpressions.map(({ key, operator, values }) => ({
        key: hostLabelKey(key),
        operator,
        ...(values === undefined ? {} : { values }),
      })),
    ],
  }
}
