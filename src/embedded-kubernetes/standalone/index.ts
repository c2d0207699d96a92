/** The entry point of `kobe/control-plane`, which starts the embedded API server, optionally with simulated nodes and pods. */
import {
  type ControlPlane,
  type ControlPlaneOptions as ServerOptions,
  startControlPlane as startServer,
} from '../control-plane/index.ts'

export {
  ADMISSION_PLUGINS,
  type ControlPlane,
  createPki,
  type DamagedObject,
  issueClientCertificate,
  issueServingCertificate,
  type Pki,
  renderKubeconfig,
  StoreError,
  type StoreErrorCode,
  servedRelease,
  type TokenRecord,
} from '../control-plane/index.ts'

export interface ControlPlaneOptions extends Omit<ServerOptions, 'onReplace'> {
  /** Simulate three nodes, their pods and the workload controllers. Nothing is executed. Default false. */
  readonly workloads?: boolean
}

/**
 * Starts a control plane, which serves requests once the promise resolves.
 * @throws StoreError if the storage file cannot be used, or the error of `listen` if the address cannot be bound.
 */
export async function startControlPlane(options: ControlPlaneOptions): Promise<ControlPlane> {
  const start = options.workloads ? (await import('./workloads.ts')).startWithWorkloads : startServer
  return await start(options)
}
