/**
 * Reads `lease_artifacts` in the CLI's `state.json`, which listed the kubeconfig files of leases before `kubeconfigs`
 * did. Other clients still write that field.
 */

/** The key of an entry is `ENDPOINT::LEASE`. */
export type LeaseArtifacts = Readonly<Record<string, { readonly kubeconfig_path?: string } | null>>

export function recordsOfArtifacts(
  artifacts: LeaseArtifacts | undefined,
): Record<'endpoint' | 'id' | 'path', string>[] {
  return Object.entries(artifacts ?? {}).flatMap(([key, artifact]) => {
    const path = artifact?.kubeconfig_path
    const at = key.lastIndexOf('::')
    return typeof path === 'string' ? [{ endpoint: key.slice(0, at), id: key.slice(at + 2), path }] : []
  })
}
