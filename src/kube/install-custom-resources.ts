/** Installs CustomResourceDefinitions and waits until the server serves them. */

import { isDeepStrictEqual } from 'node:util'
import { CUSTOM_RESOURCE_DEFINITIONS, type CustomResourceDefinition } from '../api/builtin/extensions.ts'
import type { Draft } from '../api/resource.ts'
import type { KubeClient } from './client/client.ts'
import type { Clock } from './clock.ts'
import { isKubeError, KubeError } from './errors.ts'

const ESTABLISH_TIMEOUT_MS = 30_000

/**
 * Creates the CRDs that are missing and updates those that have changed. It never deletes one, and an update keeps the
 * labels and annotations that others have set.
 * @throws KubeError `Timeout` if a CRD is not Established within 30 seconds. The message names the CRD.
 */
export async function installCustomResources(
  client: KubeClient,
  definitions: readonly Draft<CustomResourceDefinition>[],
  clock: Clock,
): Promise<void> {
  await Promise.all(
    definitions.map(async (definition) => {
      if (await isInstalled(client, definition)) return
      await install(client, definition)
      await waitEstablished(client, definition.metadata.name ?? '', clock)
    }),
  )
}

/**
 * Reports whether the CRD is already Established with the wanted spec. This read is much cheaper than a write that
 * changes nothing, for which the server would compile every validation rule.
 */
async function isInstalled(client: KubeClient, { metadata, spec }: Draft<CustomResourceDefinition>): Promise<boolean> {
  try {
    const present = await client.get(CUSTOM_RESOURCE_DEFINITIONS, { name: metadata.name ?? '' })
    const patched = { ...present.spec, ...spec, names: { ...present.spec.names, ...spec.names } }
    return (
      establishedCondition(present)?.status === 'True' &&
      isDeepStrictEqual(present.spec, JSON.parse(JSON.stringify(patched)))
    )
  } catch (error) {
    // Kobe's embedded API server returns a server error for a corrupt stored object. It counts as not installed,
    // because creating it again repairs it.
    if (isKubeError(error, 'NotFound', 'ServerError')) return false
    throw error
  }
}

const establishedCondition = ({ status }: CustomResourceDefinition) =>
  status?.conditions?.find(({ type }) => type === 'Established')

async function install(client: KubeClient, definition: Draft<CustomResourceDefinition>): Promise<void> {
  const name = definition.metadata.name ?? ''
  try {
    await client.create(CUSTOM_RESOURCE_DEFINITIONS, definition)
  } catch (error) {
    if (!isKubeError(error, 'AlreadyExists')) throw error
    const present = await client.get(CUSTOM_RESOURCE_DEFINITIONS, { name })
    await client.patch(
      CUSTOM_RESOURCE_DEFINITIONS,
      { name },
      {
        type: 'merge',
        body: { metadata: { resourceVersion: present.metadata.resourceVersion }, spec: definition.spec },
      },
    )
  }
}

async function waitEstablished(client: KubeClient, name: string, clock: Clock): Promise<void> {
  const deadline = clock.monotonic() + ESTABLISH_TIMEOUT_MS
  for (;;) {
    const definition = await client.get(CUSTOM_RESOURCE_DEFINITIONS, { name })
    const condition = establishedCondition(definition)
    if (condition?.status === 'True') return
    if (clock.monotonic() > deadline) {
      throw new KubeError(
        'Timeout',
        `${name} was not established within ${ESTABLISH_TIMEOUT_MS / 1000} s: ${condition?.message ?? 'no condition yet'}`,
      )
    }
    await clock.after(50)
  }
}
