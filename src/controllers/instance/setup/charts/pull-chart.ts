/** Downloads a chart in a run of its own, so that the Helm that reaches a member never has the repository's credentials. */
import { lookup } from 'node:dns/promises'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Chart } from '../../../../api/v1alpha1/cluster-template.ts'
import type { ClusterSecret } from '../../../../kube/cluster-secret.ts'
import { hostOf } from '../../../../net/proxy.ts'
import { addressRefusal, hostRefusal } from '../fetch/public-address.ts'
import type { ChartSettings, WithHelm } from './helm.ts'

const PULL_TIMEOUT_MS = 300_000

export async function requireAllowed(repository: string, { hosts, isLocal }: ChartSettings): Promise<void> {
  const url = new URL(repository.replace(/^oci:/, 'https:'))
  if (isLocal || hosts.includes(hostOf(url))) return
  // In some networks only the proxy can resolve public names. Otherwise Helm reports the failure.
  const byAddress = async () =>
    (await lookup(hostOf(url), { all: true }).catch(() => []))
      .map(({ address }) => addressRefusal(address))
      .find(Boolean)
  const refusal = url.protocol === 'https:' ? (hostRefusal(url.hostname) ?? (await byAddress())) : 'it is not https'
  if (refusal)
    throw new Error(
      `its repository is refused: ${refusal}; to allow it, add ${hostOf(url)} to the operator's KOBE_CHART_HOSTS`,
    )
}

function loginOf(secret: ClusterSecret | undefined) {
  const ca = secret?.text('ca.crt', '') ?? ''
  const [username = '', password = ''] = ['username', 'password'].map((key) =>
    secret?.text(key, ca ? '' : undefined).replace(/\r?\n$/, ''),
  )
  return { username, password, ca }
}

/** The login is passed in files, because every user of a machine can read a command line. */
export function pullChart(
  withHelm: WithHelm,
  { repository = '', name, version }: Chart,
  secret: ClusterSecret | undefined,
  signal: AbortSignal,
): Promise<Buffer> {
  const { username, password, ca } = loginOf(secret)
  const { protocol, host } = new URL(repository)
  const auth = Buffer.from(`${username}:${password}`).toString('base64')
  // Registry clients keep the login of Docker Hub under its oldest address.
  const registry = /(^|\.)docker\.io$/.test(host) ? 'https://index.docker.io/v1/' : host
  const files = {
    'ca.crt': ca,
    'registry.json': JSON.stringify({ auths: { [registry]: password ? { auth } : {} } }),
    'repositories.yaml': JSON.stringify({
      repositories: [{ name: 'addon', url: repository, username, password, caFile: ca && 'ca.crt' }],
    }),
  }
  return withHelm(files, AbortSignal.any([signal, AbortSignal.timeout(PULL_TIMEOUT_MS)]), async (run, folder) => {
    if (protocol !== 'oci:') await run('repo', 'update')
    const from = protocol === 'oci:' ? repository.replace(/\/$/, '') : 'addon'
    await run('pull', `${from}/${name}`, `--version=${version}`, ...(ca ? ['--ca-file=ca.crt'] : []))
    const archive = (await readdir(folder, { withFileTypes: true })).find(
      (file) => file.isFile() && !(file.name in files),
    )
    if (archive === undefined) throw new Error('helm pull has written no archive')
    return await readFile(join(folder, archive.name))
  })
}
