/**
 * An embedded Kubernetes API server: storage, discovery, validation and watches, without nodes, containers or schedulers. It does not
 * depend on the code that uses it.
 */
import type { ControlPlane, ControlPlaneOptions } from './options.ts'

export {
  createPki,
  issueClientCertificate,
  issueServingCertificate,
  type Pki,
  renderKubeconfig,
} from '../../pki/index.ts'
export { servedRelease } from './builtin/tables.ts'
export type { ControlPlane, ControlPlaneOptions, DamagedObject, TokenRecord } from './options.ts'
export { ADMISSION_PLUGINS } from './options.ts'
export { checkLabelValue, checkQualifiedName } from './registry/names.ts'
export { StoreError, type StoreErrorCode } from './store/store-error.ts'

/**
 * Starts a control plane, which serves requests once the promise resolves.
 * @throws StoreError if the storage file cannot be used, or the error of `listen` if the address cannot be bound.
 */
export async function startControlPlane(options: ControlPlaneOptions): Promise<ControlPlane> {
  // Loaded on demand, so that callers who only need certificates or kubeconfigs do not pay for the server.
  const server = await import('./start.ts')
  return await server.startControlPlane(options)
}

/**
 * Converts one YAML document to JSON, as the server does with the body of a request.
 * @throws Error if the YAML is invalid. For a syntax error, the message includes the line.
 */
export async function yamlToJson(text: string): Promise<string> {
  return await (await import('./yaml/yaml-json.ts')).convert('toJson', text)
}

/** Returns true if this SQLite write-ahead log is damaged so that starting a server on it would lose committed writes. */
export async function isDamagedLog(log: Buffer): Promise<boolean> {
  return (await import('./store/sqlite-log.ts')).dropsCommits(log)
}

/** Returns true if this storage file is damaged. No server may have it open, and its write-ahead log is moved into it. */
export async function isDamagedDatabase(path: string): Promise<boolean> {
  return (await import('./store/sqlite-check.ts')).isDamagedFile(path)
}

/** Returns true if no server could start from this copy of a store's objects, because it is damaged or incomplete. */
export async function isDamagedCopy(copy: Buffer): Promise<boolean> {
  return !(await import('./store/copy-format.ts')).isWholeCopy(copy)
}
