import { CUSTOM_RESOURCE_DEFINITIONS } from '../../../../api/builtin/extensions.ts'
import { getIfPresent } from '../../../../kube/get-if-present.ts'
import { DONE, waiting } from '../step-result.ts'
import type { Gate } from './gate.ts'

/** Passes when the named CustomResourceDefinition exists. */
export const crdExists: Gate = async ({ client }, { name = '' }) => {
  const definition = await getIfPresent(client, CUSTOM_RESOURCE_DEFINITIONS, { name })
  return definition === undefined ? waiting(`CustomResourceDefinition ${name} does not exist`) : DONE
}
