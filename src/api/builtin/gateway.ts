/** The Gateway API's HTTPRoute, as far as Kobe reads it. A host has it only if its CRDs are installed. */
import { type KubeObject, kindsOf } from '../resource.ts'
import type { CoreCondition } from './common.ts'

export interface HttpRoute extends KubeObject {
  readonly spec?: object
  readonly status?: { readonly parents?: readonly { readonly conditions?: readonly CoreCondition[] }[] }
}

export const HTTP_ROUTES = kindsOf('gateway.networking.k8s.io')<HttpRoute>('HTTPRoute', 'httproutes')
