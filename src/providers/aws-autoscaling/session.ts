/** Creates the AWS SDK clients for a cluster. The SDK is loaded on first use, because it would slow down every start of the operator. */
import type { AutoScaling, AutoScalingClientConfig } from '@aws-sdk/client-auto-scaling'
import type { EC2, EC2ClientConfig } from '@aws-sdk/client-ec2'
import { AWS_SECRET_KEYS, type AwsSettings, awsSettingsProblem } from '../../api/v1alpha1/aws-settings.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { awsRequestHandler } from '../../net/aws.ts'
import { type ClusterTarget, ProviderError } from '../provider.ts'
import { readSecretKeys } from '../read-secret.ts'

export interface AwsSession {
  readonly autoScaling: AutoScaling
  readonly ec2: EC2
  readonly groupNames: AwsSettings['groupNames']
}

/**
 * Returns a function that gives a cluster's SDK clients. They are reused, with their connections and role credentials,
 * until the cluster's settings or Secret change.
 */
export function createSessions(client: KubeClient): (cluster: ClusterTarget) => Promise<AwsSession> {
  const sessions = new Map<string, { readonly key: string; readonly session: AwsSession }>()
  return async (cluster) => {
    const { namespace, name } = cluster
    const { awsAutoScaling } = cluster.config
    const problem = awsSettingsProblem(awsAutoScaling)
    if (problem !== undefined) throw new ProviderError('Refused', problem.message)
    const { region, endpoint, groupNames, credentialsSecretRef } = awsAutoScaling as AwsSettings
    const credentials = credentialsSecretRef && (await readCredentials(client, cluster, credentialsSecretRef.name))
    const [{ AutoScaling }, { EC2 }] = await Promise.all([
      import('@aws-sdk/client-auto-scaling'),
      import('@aws-sdk/client-ec2'),
    ])
    const key = JSON.stringify([awsAutoScaling, credentials])
    const cached = sessions.get(`${namespace}/${name}`)
    if (cached?.key === key) return cached.session
    const options = omitUndefined<AutoScalingClientConfig & EC2ClientConfig>({
      // The SDK must not retry, because that would skip the checks before a write. The operator retries with backoff, after a fresh read.
      maxAttempts: 1,
      requestHandler: awsRequestHandler('compute'),
      region,
      endpoint,
      credentials,
    })
    const session = { autoScaling: new AutoScaling(options), ec2: new EC2(options), groupNames }
    sessions.set(`${namespace}/${name}`, { key, session })
    return session
  }
}

async function readCredentials(client: KubeClient, cluster: ClusterTarget, name: string) {
  const read = await readSecretKeys(client, cluster, name)
  return {
    accessKeyId: read(AWS_SECRET_KEYS.accessKeyId).trim(),
    secretAccessKey: read(AWS_SECRET_KEYS.secretAccessKey).trim(),
    sessionToken: read(AWS_SECRET_KEYS.sessionToken, '').trim(),
  }
}
