/** A small operator for a pod. It gives each Widget a status, and its admission webhook refuses a Widget that is too large. */
import { readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { json } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'

const account = (file) => readFileSync(`/var/run/secrets/kubernetes.io/serviceaccount/${file}`, 'utf8')
const path = `/apis/example.test/v1/namespaces/${account('namespace')}/widgets`

async function call(host, suffix, init) {
  const headers = { authorization: `Bearer ${account('token')}`, 'content-type': 'application/merge-patch+json' }
  const response = await fetch(`https://${host}${path}${suffix}`, { headers, ...init })
  if (!response.ok) throw new Error(await response.text())
  return await response.json()
}

createServer({ cert: readFileSync('/tls/tls.crt'), key: readFileSync('/tls/tls.key') }, async (incoming, outgoing) => {
  const { request, ...review } = await json(incoming)
  const { size } = request.object.spec
  const response = { uid: request.uid, allowed: size <= 10, status: { message: `size ${size} is too large` } }
  outgoing.setHeader('content-type', 'application/json')
  outgoing.end(JSON.stringify({ ...review, response }))
}).listen(9443)

// Clients find the API either by its name or by the address in their environment.
for (;;) {
  const { items } = await call('kubernetes.default.svc', '')
  for (const { metadata } of items.filter(({ status }) => status === undefined)) {
    const body = JSON.stringify({ status: { phase: 'Built' } })
    await call(process.argv[2], `/${metadata.name}/status`, { method: 'PATCH', body })
  }
  await setTimeout(500)
}
