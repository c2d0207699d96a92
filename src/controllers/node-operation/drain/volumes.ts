/** Which claims are attached to the nodes of a batch. One read serves the whole batch. */

import { PERSISTENT_VOLUMES, type PersistentVolume, VOLUME_ATTACHMENTS } from '../../../api/builtin/storage.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { listIfServed } from '../../../kube/list-in-pages.ts'

export class AttachedVolumes {
  #claimsByNode = new Map<string, Set<string>>()
  /** By the name of the PersistentVolume. Listed again only when an unknown volume is attached. */
  readonly #claims = new Map<string, string | undefined>()

  /** `namespace/claim`, as of the last refresh. */
  claimsOn(node: string): ReadonlySet<string> {
    return this.#claimsByNode.get(node) ?? new Set()
  }

  /** @throws KubeError */
  async refresh(client: KubeClient, nodes: ReadonlySet<string>): Promise<void> {
    const specs = await listIfServed(client, VOLUME_ATTACHMENTS, ({ spec }) => spec)
    const attached = specs.flatMap(({ nodeName: node, source }) => {
      const volume = source.persistentVolumeName
      return volume !== undefined && nodes.has(node) ? { node, volume } : []
    })
    const unknown = attached.filter(({ volume }) => !this.#claims.has(volume))
    if (unknown.length > 0) {
      const claims = new Map(await listIfServed(client, PERSISTENT_VOLUMES, claimOf))
      for (const { volume } of unknown) this.#claims.set(volume, claims.get(volume))
    }
    const byNode = [...Map.groupBy(attached, ({ node }) => node)]
    this.#claimsByNode = new Map(
      byNode.map(([node, own]) => [node, new Set(own.flatMap(({ volume }) => this.#claims.get(volume) ?? []))]),
    )
  }
}

const claimOf = ({ metadata, spec }: PersistentVolume) =>
  [metadata.name, spec?.claimRef && `${spec.claimRef.namespace}/${spec.claimRef.name}`] as const
