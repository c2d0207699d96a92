/**
 * Declares the Gateway API's HTTPRoute, with only the fields that Kobe reads. A host cluster serves this kind only if
 * the Gateway API's CRDs are installed.
 */
import { type KubeObject, kindsOf } from '../resource.ts'
import type { CoreCondition } from './common.ts'

export interface HttpRoute extends KubeObject {
  readonly spec?: object
  readonly status?: { readonly parents?: readonly { readonly conditions?: readonly CoreCondition[] }[] }
}

export const HTTP_ROUTES = kindsOf('gateway.networking.k8s.io')<HttpRoute>('HTTPRoute', 'httproutes')
