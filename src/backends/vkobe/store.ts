/**
 * Adds members to a KobeStore, an etcd that several vkobe members share, and removes them again. The store's status
 * lists its members. It is written with a resourceVersion precondition, so that two members cannot both take the last
 * slot. The Secret `<member>-store` records where the member's keys are, so that they can still be deleted after the
 * KobeStore is edited.
 */
import { CONFIG_MAPS, SECRETS, type Secret } from '../../api/builtin/core.ts'
import { setCondition } from '../../api/v1alpha1/conditions.ts'
import type { KobeStore } from '../../api/v1alpha1/kobe-store.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { KOBE_STORES } from '../../api/v1alpha1/resources.ts'
import { errorMessage } from '../../base/error-message.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { ignoreLostRace } from '../../kube/errors.ts'
import { fencedStatusPatch } from '../../kube/fenced-patch.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { secretText } from '../../kube/secret-data.ts'
import { checkAccess, deleteKeys, type EtcdAccess } from '../../net/etcd.ts'
import { held } from '../parts/pods/causes.ts'
import { instanceUidOf } from '../parts/pods/host-namespace.ts'
import { findOwn, type HostMember, MemberProblemError, secretValue } from '../parts/pods/member.ts'
import { ensureSecret } from '../parts/pods/provision.ts'
import type { RenderTarget } from '../parts/render/manifest.ts'
import { type HostFacts, storePrefixOf } from './render/input.ts'

type StoreAddress = Pick<HostFacts, 'storeEndpoints' | 'storeTlsSecret'>
type StoreStatus = NonNullable<KobeStore['status']>

const OPEN_STORE =
  "admits clients without a certificate, so a guest could read the other members' data. Use only https endpoints, set spec.tls, and run etcd with --client-cert-auth and --peer-client-cert-auth"

export async function joinStore(member: HostMember, input: RenderTarget): Promise<StoreAddress> {
  const secret = await ensureSecret(member, input, 'store', async () => {
    const { endpoints, tls } = (await takePlace(member)).spec
    return { endpoints: endpoints.join(','), tlsSecret: tls?.secretRef ?? '' }
  })
  return addressIn(secret)
}

const addressIn = (secret: Secret): StoreAddress => ({
  storeEndpoints: secretValue(secret, 'endpoints').split(','),
  storeTlsSecret: secretText(secret, 'tlsSecret'),
})

const addressOf = ({ spec }: KobeStore): StoreAddress => ({
  storeEndpoints: spec.endpoints,
  storeTlsSecret: spec.tls?.secretRef,
})

const nameOf = ({ target }: HostMember): string => target.backend.vkobe?.dataStoreRef?.name ?? ''

const findStore = (member: HostMember): Promise<KobeStore | undefined> =>
  getIfPresent(member.host.client, KOBE_STORES, { namespace: member.host.name, name: nameOf(member) })

async function takePlace(member: HostMember): Promise<KobeStore> {
  const { host, target } = member
  const unavailable = (why: string) =>
    new MemberProblemError(held(Reason.DatastoreUnavailable, `KobeStore ${nameOf(member)} ${why}`))
  const store = await findStore(member)
  if (store === undefined)
    throw unavailable(`does not exist in namespace ${host.name}. Create it, or remove spec.backend.vkobe.dataStoreRef`)
  const { driver, capacity } = store.spec
  if (driver !== 'etcd')
    throw unavailable(`has driver ${driver}, which cannot delete the keys of a member. Use an etcd`)
  const trouble = await troubleOf(member, store)
  if (!hasMutualTls(store) || (trouble === undefined && (await isOpen(member, store)))) throw unavailable(OPEN_STORE)
  const others = await otherUsers(member, store)
  const fits = trouble === undefined && others.length < capacity.maxClusters
  const usedBy = fits ? [...others, { name: target.name, namespace: host.name }] : others
  const written = await writeStatus(member, store, { ...healthOf(member, store, trouble), usedBy })
  if (trouble !== undefined) throw unavailable(`cannot be used: ${trouble}. Check its endpoints and its TLS Secret`)
  if (!fits)
    throw unavailable(
      `is full with ${capacity.maxClusters} of ${capacity.maxClusters} members. Raise its spec.capacity.maxClusters`,
    )
  if (written) return store
  throw new MemberProblemError({ state: 'Provisioning', message: `waiting for a place in KobeStore ${nameOf(member)}` })
}

/**
 * Returns the store's other members. Entries whose ConfigMap `<member>-member` is gone are dropped, so that a member
 * which was removed without running its finalizer frees its slot too.
 */
async function otherUsers({ host, target }: HostMember, { status }: KobeStore): Promise<StoreStatus['usedBy']> {
  const others = status?.usedBy.filter(({ name }) => name !== target.name) ?? []
  const anchors = await Promise.all(others.map(({ name }) => host.find(CONFIG_MAPS, `${name}-member`)))
  return others.filter((_, index) => anchors[index] !== undefined)
}

/**
 * Checks the store and writes its health to the KobeStore's status. The result does not affect the member, whose health
 * is judged by its own API server.
 */
export async function reportStoreHealth(member: HostMember): Promise<void> {
  const store = await findStore(member)
  if (store !== undefined) await writeStatus(member, store, healthOf(member, store, await troubleOf(member, store)))
}

async function troubleOf(member: HostMember, store: KobeStore): Promise<string | undefined> {
  try {
    await checkAccess(await accessTo(member, addressOf(store)), storePrefixOf(member.target))
    return undefined
  } catch (error) {
    return errorMessage(error)
  }
}

const hasMutualTls = ({ spec }: KobeStore): boolean =>
  spec.tls !== undefined && spec.endpoints.every((endpoint) => endpoint.startsWith('https://'))

/**
 * Reports whether the store accepts clients without a certificate. Such a store is unsafe, because a guest's
 * administrator can make the API server connect to it, though never with the member's client certificate.
 */
async function isOpen(member: HostMember, store: KobeStore): Promise<boolean> {
  const { endpoints, tls } = await accessTo(member, addressOf(store))
  return await checkAccess({ endpoints, tls: tls && { ca: tls.ca } }, storePrefixOf(member.target)).then(
    () => true,
    () => false,
  )
}

function healthOf({ clock }: HostMember, { status }: KobeStore, trouble: string | undefined): Partial<StoreStatus> {
  const healthy =
    trouble === undefined
      ? ({ status: 'True', reason: 'Stable', message: 'the store answers' } as const)
      : ({ status: 'False', reason: Reason.DatastoreUnavailable, message: trouble } as const)
  const conditions = setCondition(status?.conditions, { type: 'Healthy', ...healthy }, clock.now())
  return { ready: trouble === undefined, conditions }
}

/** Updates the KobeStore's status. Returns false if another write to the KobeStore came first. */
async function writeStatus({ host }: HostMember, store: KobeStore, changes: Partial<StoreStatus>): Promise<boolean> {
  const next = { ready: false, usedBy: [], ...store.status, ...changes }
  const patch = fencedStatusPatch(store, { ...next, currentClusters: next.usedBy.length })
  if (patch === undefined) return true
  return await ignoreLostRace(() => host.client.patch(KOBE_STORES, refOf(store), patch, { subresource: 'status' }))
}

async function accessTo({ host }: HostMember, address: StoreAddress): Promise<EtcdAccess> {
  const { storeEndpoints: endpoints, storeTlsSecret: name } = address
  if (name === undefined) return { endpoints }
  const secret = await host.client.get(SECRETS, { namespace: host.name, name })
  const tls = {
    ca: secretValue(secret, 'ca.crt'),
    cert: secretValue(secret, 'tls.crt'),
    key: secretValue(secret, 'tls.key'),
  }
  return { endpoints, tls }
}

/** Deletes the member's keys and frees its slot in the KobeStore. Returns descriptions of what remains. */
export async function leaveStore(member: HostMember): Promise<string[]> {
  const { host, target } = member
  const store = await findStore(member)
  const keys = await removeKeys(member, store)
  if (keys.length > 0 || store === undefined) return keys
  const anchor = await host.find(CONFIG_MAPS, `${target.name}-member`)
  // The slot is kept if the name now belongs to another member, because the store lists its members by name.
  if (anchor !== undefined && instanceUidOf(anchor) !== target.uid) return []
  const freed = await writeStatus(member, store, { usedBy: await otherUsers(member, store) })
  return freed ? [] : [`its place in KobeStore ${nameOf(member)}`]
}

async function removeKeys(member: HostMember, store: KobeStore | undefined): Promise<string[]> {
  const { target } = member
  const secret = await findOwn(member, SECRETS, 'store')
  // Without the member's Secret, the KobeStore's current address is used. After a foreground deletion, the garbage
  // collector has already deleted that Secret.
  const address = secret ? addressIn(secret) : store && addressOf(store)
  const prefix = storePrefixOf(target)
  try {
    if (address !== undefined) await deleteKeys(await accessTo(member, address), prefix)
    return []
  } catch (error) {
    // The error is ignored for a member that never reached its store, so that an unreachable store cannot block its deletion.
    if (secret === undefined && target.creationManifest === undefined) return []
    const way = `if the store is gone for good, delete the KobeStore and the Secret ${target.name}-store`
    return [`keys ${prefix} in KobeStore ${nameOf(member)} (${errorMessage(error)}; ${way})`]
  }
}
