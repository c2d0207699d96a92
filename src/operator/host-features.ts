import { isRecord } from '../base/is-record.ts'
import type { KubeClient } from '../kube/client/client.ts'

export interface HostFeatures {
  /** True for a real Kubernetes cluster, false for the embedded API server. */
  readonly real: boolean
  /** CRD validation rules may use `optionalOldSelf` (Kubernetes 1.30). */
  readonly optionalOldSelf: boolean
}

/** Reads the features from the host instead of inferring them from the command, so all operators of one host agree. */
export async function readHostFeatures(client: KubeClient): Promise<HostFeatures> {
  const answer = await client.raw('GET', '/version')
  const version = isRecord(answer) ? answer : {}
  // The embedded API server is the only one that was not built with Go. Managed clusters report a minor such as "31+".
  const real = version['goVersion'] !== ''
  return { real, optionalOldSelf: !real || Number.parseInt(String(version['minor']), 10) >= 30 }
}
