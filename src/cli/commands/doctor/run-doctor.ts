/** Implements `kobe doctor --kubeconfig`, which runs its checks through the host cluster's API and so works while the operator is down. */
import { DEPLOYMENTS, type Deployment } from '../../../api/builtin/apps.ts'
import { SECRETS, SERVICE_ACCOUNTS } from '../../../api/builtin/core.ts'
import { OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { judgeCertificates } from '../../../core/doctor/certificates.ts'
import { error, type Finding, unchecked, type Verdict } from '../../../core/doctor/finding.ts'
import type { Need } from '../../../core/doctor/rights.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { systemClock } from '../../../kube/clock.ts'
import { isKubeError } from '../../../kube/errors.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'
import { secretText } from '../../../kube/secret-data.ts'
import { reviewRights } from '../../../operator/doctor/examination.ts'
import { examineHost } from '../../../operator/doctor/examine-host.ts'
import { CA_FILE, endOf } from '../../../operator/tls/authority/authority.ts'
import { certificateEnds } from '../../../operator/tls/certificate-ends.ts'
import { CA_SECRET, SERVICE } from '../../../operator/tls/stateless/names.ts'
import { KOBE_VERSION } from '../../../version.ts'
import { connectHost } from '../../host/connect-host.ts'
import { EXIT, UserError } from '../../user-error.ts'

const ADMINISTRATOR = "pass an administrator's kubeconfig whose current context is the cluster that Kobe runs in"
const ASK_THE_OPERATOR = 'run `kobe doctor` without --kubeconfig when the operator answers'

export async function examineFromOutside(path: string, namespace: string, signal: AbortSignal): Promise<Finding[]> {
  const client = connectHost({ kubeconfig: [path], inCluster: false }, ADMINISTRATOR)
  signal.addEventListener('abort', () => client.close(), { once: true })
  try {
    const deployment = await getIfPresent(client, DEPLOYMENTS, { namespace, name: SERVICE }).catch((cause: unknown) => {
      signal.throwIfAborted()
      throw unreadable(client.server, cause)
    })
    const findings = await examineHost({
      client,
      namespace,
      clock: systemClock,
      rights: (need, limit) => accountRights(client, namespace, need, limit),
      chart: deployment && { deployment },
      certificates: () => storedCertificates(client, deployment),
      reach: async ({ metadata }) => [
        {
          check: 'clusters',
          subject: `cluster ${metadata.name}`,
          ...unchecked('only the operator has the credentials for the cluster and its provider', ASK_THE_OPERATOR),
        },
      ],
    })
    signal.throwIfAborted()
    return [...assumptions(namespace, deployment), ...findings]
  } finally {
    client.close()
  }
}

function unreadable(server: string, cause: unknown): unknown {
  if (!isKubeError(cause)) return cause
  return new UserError(`cannot read from the host at ${server}`, {
    why: cause.message,
    fix: ADMINISTRATOR,
    exitCode: isKubeError(cause, 'Unauthorized', 'Forbidden') ? EXIT.auth : EXIT.unavailable,
    cause,
  })
}

async function accountRights(
  client: KubeClient,
  namespace: string,
  need: Need,
  signal: AbortSignal,
): Promise<Verdict[]> {
  if ((await getIfPresent(client, SERVICE_ACCOUNTS, { namespace, name: OPERATOR_NAME })) === undefined)
    return [unchecked(`namespace ${namespace} has no ServiceAccount ${OPERATOR_NAME} to ask about`, ASK_THE_OPERATOR)]
  const user = `system:serviceaccount:${namespace}:${OPERATOR_NAME}`
  const groups = ['system:authenticated', 'system:serviceaccounts', `system:serviceaccounts:${namespace}`]
  return await reviewRights(client, need, { account: { user, groups }, signal })
}

function assumptions(namespace: string, deployment: Deployment | undefined): Finding[] {
  const version = deployment?.metadata.labels?.['app.kubernetes.io/version']
  if (version === KOBE_VERSION) return []
  const message =
    deployment === undefined
      ? `namespace ${namespace} has no Deployment ${SERVICE}, so the operator is taken to run outside of the chart, under the ServiceAccount ${OPERATOR_NAME}`
      : `the chart has version ${version}, but rights and CRDs are compared with those of this command, ${KOBE_VERSION}`
  return [{ check: 'operator', subject: 'installation', result: 'note', message }]
}

async function storedCertificates(client: KubeClient, deployment: Deployment | undefined): Promise<Verdict[]> {
  if (deployment === undefined) return [unchecked("they are in the operator's state directory", ASK_THE_OPERATOR)]
  const { namespace = '' } = deployment.metadata
  const args = deployment.spec.template.spec.containers.flatMap((container) => container.args ?? [])
  const name = args.map((arg) => /^--tls-secret=(.+)/.exec(String(arg))?.[1]).find(Boolean)
  const own = secretText(await getIfPresent(client, SECRETS, { namespace, name: CA_SECRET }), CA_FILE)
  const given = name === undefined ? undefined : await getIfPresent(client, SECRETS, { namespace, name })
  const cert = secretText(given, 'tls.crt')
  const ca = secretText(given, 'ca.crt')
  const ends = { ...certificateEnds(undefined, omitUndefined({ cert, ca })), ...(own && { ca: endOf(own) }) }
  const verdicts = judgeCertificates(ends, systemClock.now())
  if (!own)
    verdicts.push(unchecked(`the Secret ${CA_SECRET} has no CA yet`, 'get the operator to start, which creates it'))
  if (name !== undefined && cert === undefined)
    verdicts.push(
      error(`there is no Secret ${name} with a tls.crt`, 'create it, or check its cert-manager Certificate'),
    )
  return verdicts
}
