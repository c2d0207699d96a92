/** Downloads a chart with a separate Helm process, so that the process that connects to a member never has the repository's credentials. */
import { lookup } from 'node:dns/promises'
import { existsSync, readFileSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Chart } from '../../../../api/v1alpha1/cluster-template.ts'
import { errorMessage } from '../../../../base/error-message.ts'
import type { ClusterSecret } from '../../../../kube/cluster-secret.ts'
import { dockerLogin } from '../../../../kube/docker-login.ts'
import { hostOf, isLoopback } from '../../../../net/proxy.ts'
import { systemCertificates } from '../../../../net/system-ca.ts'
import { addressRefusal, hostRefusal } from '../fetch/public-address.ts'
import type { ChartSettings, WithHelm } from './helm.ts'

const PULL_TIMEOUT_MS = 300_000

export async function requireAllowed(repository: string, { hosts, isLocal }: ChartSettings): Promise<void> {
  const url = new URL(repository.replace(/^oci:/, 'https:'))
  if (isLocal || hosts.includes(hostOf(url))) return
  // A failed DNS lookup is not a refusal, because in some networks only the proxy can resolve public names. If the name
  // is wrong, Helm reports that.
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

interface Access {
  readonly secret: ClusterSecret | undefined
  readonly extraCas: string | undefined
}

function loginOf(secret: ClusterSecret | undefined, host: string): { username: string; password: string } {
  const dockerConfig = secret?.text('.dockerconfigjson', '')
  if (dockerConfig) {
    const login = dockerLogin(dockerConfig, host)
    if (login === undefined) throw new Error(`the .dockerconfigjson of its Secret has no login for ${host}`)
    if ('username' in login) return login
    const [username = '', ...password] = Buffer.from(login.auth, 'base64').toString().split(':')
    return { username, password: password.join(':') }
  }
  const [username = '', password = ''] = ['username', 'password'].map((key) =>
    secret?.text(key, secret.text('ca.crt', '') ? '' : undefined).replace(/\r?\n$/, ''),
  )
  return { username, password }
}

/**
 * Returns the CA bundle for the download, in PEM. Helm trusts only the file that it is given, so the operator's extra
 * CAs are joined with the system's.
 */
function casOf({ secret, extraCas }: Access): string {
  const extra = extraCas && existsSync(extraCas) ? [readFileSync(extraCas, 'utf8'), ...systemCertificates()] : []
  return [secret?.text('ca.crt', '') || [], extra].flat().join('\n')
}

/**
 * Downloads a chart and returns its archive. The login is passed to Helm in files, because every user of a machine can
 * read a command line.
 */
export function pullChart(
  withHelm: WithHelm,
  { repository = '', name, version }: Chart,
  access: Access,
  signal: AbortSignal,
): Promise<Buffer> {
  const url = new URL(repository)
  const { protocol, host } = url
  const { username, password } = loginOf(access.secret, host)
  const ca = casOf(access)
  const auth = Buffer.from(`${username}:${password}`).toString('base64')
  // Registry clients look up Docker Hub's login under its legacy address, whichever host name the chart uses.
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
    const pull = (...flags: string[]) => run('pull', `${from}/${name}`, `--version=${version}`, ...flags)
    await pull(...(ca ? ['--ca-file=ca.crt'] : [])).catch((error: unknown) => {
      // The pull is retried without TLS only for a registry on this machine, so that a login never crosses the network
      // in plain text. The error text is Helm's only sign of a plain HTTP registry.
      const isPlain = protocol === 'oci:' && /HTTP response to HTTPS client/.test(errorMessage(error))
      if (!isPlain || !isLoopback(url)) throw error
      return pull('--plain-http')
    })
    const archive = (await readdir(folder, { withFileTypes: true })).find(
      (file) => file.isFile() && !(file.name in files),
    )
    if (archive === undefined) throw new Error('helm pull has written no archive')
    return await readFile(join(folder, archive.name))
  })
}
