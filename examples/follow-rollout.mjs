// Rolls the outdated nodes of the cluster `demo` (kobe up --demo nodes). Needs KOBE_ENDPOINT and KOBE_TOKEN.
import { env, stdout } from 'node:process'
import { createApi, followOperation } from 'kobe/client'

const { KOBE_ENDPOINT: endpoint, KOBE_TOKEN: token } = env
const api = createApi({ endpoint, token, source: 'KOBE_ENDPOINT' })
const { name } = await api.call('createOperation', { body: { cluster: 'demo', type: 'Rollout' } })
const result = await followOperation(api, name, { onOperation: ({ phase }) => stdout.write(`${phase}\n`) })
if (result.phase !== 'Succeeded') throw new Error(result.lastError)
