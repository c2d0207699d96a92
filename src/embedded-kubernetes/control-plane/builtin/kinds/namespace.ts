/** Defaults and validates Namespaces [k8s core/v1]. */

import { finalizerProblems } from '../../registry/names.ts'
import type { Strategy } from '../../registry/resource-definition.ts'
import { ensureFields, listAt, setDefault } from '../fields.ts'
import { prefixedPath, qualifiedName } from '../validation/syntax.ts'

export const namespaceStrategy: Strategy = {
  prepareForCreate(namespace) {
    namespace['spec'] = { finalizers: [...new Set([...listAt(namespace, 'spec.finalizers'), 'kubernetes'])] }
    namespace['status'] = { phase: 'Active' }
  },
  defaults({ metadata }) {
    // Network policies select namespaces by this label.
    metadata.labels = { ...metadata.labels, 'kubernetes.io/metadata.name': metadata.name }
  },
  validateCreate(namespace) {
    const list = namespace.get('spec.finalizers')
    for (const name of namespace.texts(list.path))
      list.with(name).is((text) => [...qualifiedName(text), ...finalizerProblems(text)])
  },
  prepareForStatus: (namespace) => setDefault(ensureFields(namespace, 'status'), 'phase', 'Active'),
  validateStatus(namespace) {
    const expected = namespace.get('metadata.deletionTimestamp').isSet ? 'Terminating' : 'Active'
    namespace.get('status.Phase').with(namespace.get('status.phase').text).oneOf(expected)
    for (const finalizer of namespace.items('spec.finalizers'))
      if (!['kubernetes', 'orphan', 'foregroundDeletion'].includes(finalizer.text)) finalizer.is(prefixedPath)
  },
}
