/** A chart repository in a pod, at the address that the operator's KOBE_CHART_HOSTS allows. */
import { join } from 'node:path'
import { packChart, SHOP_FOLDER } from '../../fixtures/shop-chart.ts'
import { CONTROL_NODE, NAMESPACE, type VkobeWorld } from './world.ts'

/** Returns its URL. `chart` is the folder of another chart to serve instead. */
export async function serveShopChart(world: VkobeWorld, chart = SHOP_FOLDER): Promise<string> {
  const { name, index, archive } = await packChart(chart, join(world.kobe.dir, 'charts'))
  const metadata = { name: 'charts', namespace: NAMESPACE, labels: { app: 'charts' } }
  const object = (kind: string, rest: object) => ({ apiVersion: 'v1', kind, metadata, ...rest })
  const container = {
    name: 'httpd',
    image: 'busybox:1.35',
    command: ['httpd', '-f', '-p', '8080', '-h', '/charts'],
    volumeMounts: [{ name: 'charts', mountPath: '/charts' }],
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 1000,
      allowPrivilegeEscalation: false,
      capabilities: { drop: ['ALL'] },
      seccompProfile: { type: 'RuntimeDefault' },
    },
  }
  await world.apply(
    object('ConfigMap', {
      binaryData: { 'index.yaml': index.toString('base64'), [name]: archive.toString('base64') },
    }),
    object('Pod', {
      spec: {
        nodeName: CONTROL_NODE,
        containers: [container],
        volumes: [{ name: 'charts', configMap: { name: 'charts' } }],
      },
    }),
    object('Service', { spec: { type: 'NodePort', selector: metadata.labels, ports: [{ port: 8080 }] } }),
  )
  await world.host('wait', 'pod/charts', '--for=condition=Ready', '--timeout=5m')
  const ip = await world.host('get', `node/${CONTROL_NODE}`, '-o=jsonpath={.status.addresses[0].address}')
  return `http://${ip}:${await world.host('get', 'service/charts', '-o=jsonpath={.spec.ports[0].nodePort}')}`
}
