import { type KubeObject, kindsOf } from '../resource.ts'

/** The devices that a driver of dynamic resource allocation publishes, with the fields that Kobe reads. */
export interface ResourceSlice extends KubeObject {
  readonly spec: {
    readonly driver: string
    readonly nodeName?: string
    readonly pool: { readonly name: string; readonly generation: number }
    readonly devices?: readonly object[]
  }
}

export const RESOURCE_SLICES = kindsOf('resource.k8s.io')<ResourceSlice>('ResourceSlice', 'resourceslices', false)
