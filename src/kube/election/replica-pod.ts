/** Extracts the pod's name and the start time from a replica's leader election identity, which is `<hostname>-<pid>-<start time>`. */
export function parseReplicaIdentity(
  identity: string,
): { readonly pod: string; readonly startedAt: number } | undefined {
  const [, pod, startedAt] = /^([a-z0-9-]+)-\d+-(\d+)$/.exec(identity) ?? []
  return pod === undefined ? undefined : { pod, startedAt: Number(startedAt) }
}
