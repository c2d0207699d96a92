/** An etcd with mutual TLS in a pod, and its KobeStore. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { releaseOf } from '../../../../src/backends/vkobe/versions.ts'
import { createPki } from '../../../../src/pki/index.ts'
import { CONTROL_NODE, NAMESPACE, VERSIONS, type VkobeWorld } from '../../../support/harness/vkobe/world.ts'

/** Returns the flags with which etcdctl reaches it from this machine. */
export async function startStore(
  world: VkobeWorld,
  { name, maxClusters }: { name: string; maxClusters: number },
): Promise<string[]> {
  const metadata = { name, namespace: NAMESPACE, labels: { store: name } }
  await world.apply({
    apiVersion: 'v1',
    kind: 'Service',
    metadata,
    spec: { selector: metadata.labels, ports: [{ port: 2379 }] },
  })
  const ip = await world.host('get', `service/${name}`, '-o=jsonpath={.spec.clusterIP}')
  const host = `${name}.${NAMESPACE}.svc`
  const pki = await createPki({ hosts: [ip, host] })
  const files = { 'ca.crt': pki.caCert, 'tls.crt': pki.adminCert, 'tls.key': pki.adminKey }
  const endpoints = [`https://${host}:2379`]
  await world.apply(
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata,
      stringData: { ...files, 'server.crt': pki.servingCert, 'server.key': pki.servingKey },
    },
    { apiVersion: 'v1', kind: 'Pod', metadata, spec: etcdPod(name) },
    {
      apiVersion: 'kobe.kunobi.ninja/v1alpha1',
      kind: 'KobeStore',
      metadata,
      spec: { driver: 'etcd', endpoints, tls: { secretRef: name }, capacity: { maxClusters } },
    },
  )
  await world.host('wait', `pod/${name}`, '--for=condition=Ready', '--timeout=5m')
  const path = (file: string): string => join(world.kobe.dir, `${name}-${file}`)
  for (const [file, text] of Object.entries(files)) writeFileSync(path(file), text)
  return [
    `--endpoints=https://${ip}:2379`,
    `--cacert=${path('ca.crt')}`,
    `--cert=${path('tls.crt')}`,
    `--key=${path('tls.key')}`,
    '--command-timeout=60s',
    '--dial-timeout=60s',
  ]
}

const etcdPod = (secretName: string): object => ({
  nodeName: CONTROL_NODE,
  securityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: 'RuntimeDefault' } },
  containers: [
    {
      name: 'etcd',
      image: `registry.k8s.io/etcd:${releaseOf(VERSIONS.upstream)?.etcd}`,
      command: [
        'etcd',
        '--data-dir=/data/etcd',
        '--listen-client-urls=https://0.0.0.0:2379',
        '--advertise-client-urls=https://localhost:2379',
        '--cert-file=/tls/server.crt',
        '--key-file=/tls/server.key',
        '--trusted-ca-file=/tls/ca.crt',
        '--client-cert-auth',
        '--enable-grpc-gateway=false',
      ],
      readinessProbe: { tcpSocket: { port: 2379 }, periodSeconds: 2 },
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
      volumeMounts: [
        { name: 'data', mountPath: '/data' },
        { name: 'tls', mountPath: '/tls' },
      ],
    },
  ],
  volumes: [
    { name: 'data', emptyDir: {} },
    { name: 'tls', secret: { secretName } },
  ],
})
