/**
 * Opens the store and connects everything that works on it: authentication, RBAC, admission, request dispatch and the
 * background controllers.
 */

import { AdmissionChain } from './admission/chain.ts'
import { PolicyStatus } from './admission/policy/status.ts'
import { quotaStatusOnDemand } from './admission/quota/status-on-demand.ts'
import { createAuthenticator } from './auth/authenticate.ts'
import { bootstrap, NamespaceFurniture } from './bootstrap.ts'
import { builtinResources, withPriorityClasses, withServiceAddresses } from './builtin/index.ts'
import { parseServiceRange } from './builtin/service-addresses.ts'
import type { Replaceable } from './content/answer-content.ts'
import { EventExpiry } from './gc/event-expiry.ts'
import { GarbageCollector } from './gc/garbage-collector.ts'
import { NamespaceCleaner } from './gc/namespace-cleaner.ts'
import { storeInitialObjects } from './initial-objects.ts'
import type { ControlPlaneOptions } from './options.ts'
import { Rbac } from './rbac/rbac.ts'
import type { Core } from './registry/core.ts'
import { CRD_RESOURCE } from './registry/crd-conditions.ts'
import { CrdLifecycle } from './registry/crd-lifecycle.ts'
import { withCrdStrategy } from './registry/crd-strategy.ts'
import { storageName } from './registry/kind-traits.ts'
import { Registry } from './registry/registry.ts'
import type { ResourceDefinition } from './registry/resource-definition.ts'
import { priorityClasses, serviceAddresses } from './registry/store-lookups.ts'
import { WatchHub } from './registry/watch-hub.ts'
import { createDispatch } from './server/dispatch.ts'
import { viewOfStore } from './store/object-view.ts'
import { createMemoryPersistence, type Persistence, type StoreContent } from './store/persistence.ts'
import { Store } from './store/store.ts'
import { TokenService } from './tokens/token-service.ts'

const DEFAULT_WATCH_HISTORY = 1024
/** The Kubernetes version that the server reports by default. The built-in schemas were taken from this release. */
const DEFAULT_VERSION = 'v1.36.3'

/**
 * Opens the storage and builds the server's parts on it. If `content` is given, it replaces whatever was stored.
 * Garbage collection and the controllers do not run until the result's `start` is called.
 */
export async function assemble(
  options: ControlPlaneOptions,
  content: StoreContent | undefined,
  replaceable: Replaceable | undefined,
) {
  const { storage } = options
  const persistence =
    storage.type === 'memory'
      ? createMemoryPersistence(content)
      : (await import('./store/sqlite-persistence.ts')).openSqlitePersistence({ ...storage, content })
  try {
    return await wire(options, persistence, replaceable)
  } catch (error) {
    persistence.close()
    throw error
  }
}

async function wire(options: ControlPlaneOptions, persistence: Persistence, replaceable: Replaceable | undefined) {
  const { onError = () => undefined } = options
  const crds = new CrdLifecycle()
  const closed = new AbortController()
  const webhooks = { options: options.webhooks ?? {}, closed: closed.signal }
  const core = { ...createCore(options, persistence, crds, onError), webhooks }
  storeInitialObjects(core, options)
  await crds.start(core)
  bootstrap(core)
  if (options.furnishNamespaces !== false) new NamespaceFurniture(core, options.clientCa).start()
  const tokens = new TokenService(core, { key: options.serviceAccountKey, rootCa: options.clientCa })
  const rbac = new Rbac(core)
  const admission = new AdmissionChain({ core, rbac })
  const forwarder = await startForwarder(core, options)
  const dispatch = createDispatch({
    forwarder,
    replaceable,
    simulationReport: options.simulationReport,
    core,
    admission,
    crds,
    authenticator: createAuthenticator(options.tokens ?? [], tokens),
    rbac,
    tokens,
    clientCa: options.clientCa,
    version: options.version ?? DEFAULT_VERSION,
  })
  let stopBackground: (() => void) | undefined
  return {
    objects: viewOfStore(core.store, () => core.watches.scopes()),
    store: core.store,
    dispatch,
    start() {
      stopBackground = startBackground(core, admission, options)
      if (options.controllers !== false) tokens.start()
    },
    stop() {
      closed.abort()
      stopBackground?.()
      forwarder?.stop()
      crds.stop()
      tokens.stop()
      core.watches.close()
    },
  }
}

async function startForwarder(core: Core, { containers, clientCa }: ControlPlaneOptions) {
  return containers && (await import('./containers/forwarder.ts')).startForwarder(core, containers, clientCa)
}

function createCore(
  options: ControlPlaneOptions,
  persistence: Persistence,
  crds: CrdLifecycle,
  onError: (error: unknown, context: string) => void,
): Core {
  const { watchHistory = DEFAULT_WATCH_HISTORY, storageLimitBytes, admissionPlugins } = options
  const serviceRange = options.serviceRange === undefined ? undefined : parseServiceRange(options.serviceRange)
  const podsRun = options.containers !== undefined
  const store = new Store({ persistence, watchHistory, limitBytes: storageLimitBytes, onError })
  const informed: Readonly<Record<string, (definition: ResourceDefinition) => ResourceDefinition>> = {
    [CRD_RESOURCE]: (definition) => withCrdStrategy(definition, () => crds.modules()),
    pods: (definition) =>
      withPriorityClasses(definition, priorityClasses(store), admissionPlugins?.ServiceAccount !== false),
    services: (definition) => withServiceAddresses(definition, serviceAddresses(store, serviceRange)),
  }
  const definitions = builtinResources().map(
    (definition) => informed[storageName(definition)]?.(definition) ?? definition,
  )
  return {
    store,
    registry: new Registry(definitions),
    watches: new WatchHub(),
    containers: options.containers,
    controllers: options.controllers,
    issuer: options.serviceAccountIssuer,
    onNetworkPolicy: options.onNetworkPolicy,
    serviceRange,
    admissionPlugins: {
      OwnerReferencesPermissionEnforcement: false,
      TaintNodesByCondition: false,
      ServiceAccount: podsRun,
      StorageObjectInUseProtection: podsRun,
      ...admissionPlugins,
    },
    now: options.now ?? (() => Date.now()),
    onError,
  }
}

/** Starts the server's background work, such as garbage collection and the expiry of Events. Returns a function that stops it. */
function startBackground(
  core: Core,
  admission: AdmissionChain,
  { garbageCollection = true, controllers = true }: ControlPlaneOptions,
): () => void {
  const parts = [
    ...(garbageCollection ? [new GarbageCollector(core, admission), new NamespaceCleaner(core, admission)] : []),
    new EventExpiry(core),
    ...(controllers ? [new PolicyStatus(core), quotaStatusOnDemand(core)] : []),
  ]
  for (const part of parts) part.start()
  return () => {
    for (const part of parts) part.stop()
  }
}
