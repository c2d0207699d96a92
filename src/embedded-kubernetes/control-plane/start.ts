/** Starts a control plane: an HTTPS listener, and behind it a store that can be replaced while the listener stays open. */
import { assemble } from './assemble.ts'
import type { Replaceable } from './content/answer-content.ts'
import { hasInitialObjects, onFirstObject } from './initial-objects.ts'
import type { ControlPlane, ControlPlaneOptions } from './options.ts'
import type { Dispatch } from './server/dispatch.ts'
import { listenHttps } from './server/https-server.ts'
import { failureAnswer, sendAnswer, toApiError } from './server/respond.ts'
import type { StoreContent } from './store/persistence.ts'

export async function startControlPlane(options: ControlPlaneOptions): Promise<ControlPlane> {
  const { host = '127.0.0.1', port = 0, tls, clientCa, onError = () => undefined } = options
  const served = await serve(options)
  const { lostWrites } = served.store()
  if (lostWrites !== undefined) reportLostWrites(lostWrites, options)
  const keepsPort = options.storage?.type === 'sqlite'
  const address = { host, port, keepsPort, cert: tls.cert, key: tls.key, clientCa, onError }
  const server = await listenHttps(address, served.dispatch).catch((error: unknown) => {
    served.store().close()
    throw error
  })
  served.start()
  return {
    host,
    port: server.port,
    url: `https://${host.includes(':') ? `[${host}]` : host}:${server.port}`,
    damaged: served.store().damaged.list(),
    lostWrites,
    get hasInitialObjects() {
      return hasInitialObjects(served.store())
    },
    onFirstObject: (resources, listener) => onFirstObject(served.store(), resources, listener),
    objects: served.objects,
    nextWrite: () =>
      new Promise((resolve) => {
        const stop = served.store().onEvent(() => {
          stop()
          resolve()
        })
      }),
    close: async () => {
      await served.stop()
      await server.close()
      served.store().close()
    },
  }
}

function reportLostWrites(message: string, { onError }: ControlPlaneOptions): void {
  if (onError === undefined) process.emitWarning(message, { code: 'KOBE_LOST_WRITES' })
  else onError(message, 'opening the storage')
}

async function serve(options: ControlPlaneOptions) {
  const { copy, onReplace, storageLimitBytes: limitBytes } = options
  let isClosed = false
  /**
   * The replacement of the store that is in progress, for which requests wait. If it fails, the old objects are gone,
   * so every later request gets its error, including health checks.
   */
  let replacing: Promise<void> | undefined
  const swap = async (content: () => StoreContent) => {
    if (isClosed) throw new Error('the server is shutting down')
    parts.stop()
    parts.store.close()
    parts = await assemble(options, content(), replaceable)
    parts.start()
    replacing = undefined
  }
  const replaceable: Replaceable | undefined = onReplace && {
    limitBytes,
    replace: (content) =>
      onReplace(() => {
        replacing = swap(content)
        return replacing
      }),
  }
  let parts = await assemble(options, copy && (await import('./copy.ts')).loadCopy(copy), replaceable)
  const dispatch: Dispatch = (http, response) =>
    replacing?.then(
      () => parts.dispatch(http, response),
      (error: unknown) => sendAnswer(http, response, failureAnswer(toApiError(error).error)),
    ) ?? parts.dispatch(http, response)
  return {
    dispatch,
    store: () => parts.store,
    objects: () => parts.objects,
    start: () => parts.start(),
    async stop() {
      isClosed = true
      if (replacing !== undefined) await Promise.allSettled([replacing])
      parts.stop()
    },
  }
}
