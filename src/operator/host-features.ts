import { isRecord } from '../base/is-record.ts'
import type { KubeClient } from '../kube/client/client.ts'

export interface HostFeatures {
  /** True for a real Kubernetes cluster, false for the embedded API server. */
  readonly real: boolean
  /** Whether CRD validation rules may use `optionalOldSelf`, which needs Kubernetes 1.30 or later. */
  readonly optionalOldSelf: boolean
}

/** Asks the host's API server for its features. They are not inferred from the command line, so that all operators of one host agree. */
export async function readHostFeatures(client: KubeClient): Promise<HostFeatures> {
  const answer = await client.raw('GET', '/version')
  const version = isRecord(answer) ? answer : {}
  // Only the embedded API server reports an empty Go version. Cloud providers report a minor version such as "31+", hence `parseInt`.
  const real = version['goVersion'] !== ''
  return { real, optionalOldSelf: !real || Number.parseInt(String(version['minor']), 10) >= 30 }
}
