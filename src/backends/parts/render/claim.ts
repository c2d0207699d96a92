/** Renders the volume claim template that holds a server's data. */
import { type Block, labelsOf, type PodInput } from './manifest.ts'

const DEFAULT_CLAIM_SIZE = '10Gi'

export const usesClaim = ({ cluster: { persistence } }: Pick<PodInput, 'cluster'>): boolean =>
  persistence !== undefined && persistence.storageType !== 'emptyDir'

export function dataClaim(input: PodInput): Block {
  const { storageClassName, storageRequestSize = DEFAULT_CLAIM_SIZE } = input.cluster.persistence ?? {}
  return {
    metadata: { name: 'data', labels: labelsOf(input) },
    spec: {
      accessModes: ['ReadWriteOnce'],
      storageClassName,
      resources: { requests: { storage: storageRequestSize } },
    },
  }
}

/** Returns the names of the claims that the StatefulSet controller creates from `dataClaim`. */
export const claimNames = (input: PodInput): string[] =>
  Array.from({ length: usesClaim(input) ? input.cluster.servers : 0 }, (_, n) => `data-${input.name}-server-${n}`)
