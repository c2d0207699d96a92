/**
 * An embedded Kubernetes API server: storage, discovery, validation and watches, without nodes, containers or
 * schedulers. It stands alone: nothing in here knows who uses it.
 */
import type { ControlPlane, ControlPlaneOptions } from './options.ts'

export { createPki, issueClientCertificate, issueServingCertificate, type Pki, renderKubeconfig } from '../pki/index.ts'
export type { ControlPlane, ControlPlaneOptions, DamagedObject, TokenRecord } from './options.ts'
export { StoreError, type StoreErrorCode } from './store/store-error.ts'

/**
 * Starts a control plane; it answers requests when the promise resolves.
 * @throws StoreError when the storage file cannot be used; the error of `listen` when the address cannot be
 */
export async function startControlPlane(options: ControlPlaneOptions): Promise<ControlPlane> {
  // Loaded on demand, so that callers who only need certificates or kubeconfigs do not pay for the server.
  const server = await import('./start.ts')
  return await server.startControlPlane(options)
}
