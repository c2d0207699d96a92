/** A chart repository and an OCI registry on loopback, which have the chart `shop` and ask for a login. */
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { createServer as createPlainServer, type RequestListener } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { type packShop, SHOP } from '../fixtures/shop-chart.ts'

export const LOGIN = { username: 'ada', password: 'password-of:the-repository' }

type ShopFiles = Awaited<ReturnType<typeof packShop>>

/** The paths of a chart repository, and those that the OCI distribution specification has for a pull. */
function pathsOf({ index, archive }: ShopFiles) {
  const paths = new Map([
    ['/index.yaml', index],
    ['/shop-1.2.3.tgz', archive],
  ])
  const add = (kind: string, mediaType: string, content: typeof index) => {
    const digest = `sha256:${hash('sha256', content)}`
    paths.set(`/v2/team/shop/${kind}/${digest}`, content)
    return { mediaType, digest, size: content.length }
  }
  const config = add('blobs', 'application/vnd.cncf.helm.config.v1+json', Buffer.from(JSON.stringify(SHOP)))
  const layers = [add('blobs', 'application/vnd.cncf.helm.chart.content.v1.tar+gzip', archive)]
  const manifest = Buffer.from(JSON.stringify({ schemaVersion: 2, config, layers }))
  add('manifests', '', manifest)
  return paths.set('/v2/team/shop/manifests/1.2.3', manifest)
}

export async function serveCharts(files: ShopFiles, tls?: { readonly cert: string; readonly key: string }) {
  const paths = pathsOf(files)
  const respond: RequestListener = ({ url = '', headers }, response) => {
    const content = paths.get(url)
    if (headers.authorization !== `Basic ${btoa(`${LOGIN.username}:${LOGIN.password}`)}`)
      return response.writeHead(401, { 'www-authenticate': 'Basic realm="charts"' }).end()
    if (content === undefined) return response.writeHead(404).end()
    if (url.includes('/manifests/')) response.setHeader('content-type', 'application/vnd.oci.image.manifest.v1+json')
    const digest = `sha256:${hash('sha256', content)}`
    return response.writeHead(200, { 'content-length': content.length, 'docker-content-digest': digest }).end(content)
  }
  const server = tls ? createServer(tls, respond) : createPlainServer(respond)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  }
}
