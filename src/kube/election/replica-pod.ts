/** The name of the pod behind a replica's identity in the leader election, which is `<hostname>-<pid>-<start time>`. */
export function parseReplicaIdentity(
  identity: string,
): { readonly pod: string; readonly startedAt: number } | undefined {
  const [, pod, startedAt] = /^([a-z0-9-]+)-\d+-(\d+)$/.exec(identity) ?? []
  return pod === undefined ? undefined : { pod, startedAt: Number(startedAt) }
}
