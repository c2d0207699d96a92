import { isKubeError } from '../../../../kube/errors.ts'
import { requestToken } from '../../../../kube/request-token.ts'
import { DONE, type StepResult, waiting } from '../step-result.ts'
import { DEFAULT_NAMESPACE, type Gate, type GateContext } from './gate.ts'

const TOKEN_SPEC = { expirationSeconds: 600 }

interface Answer {
  status?: { authenticated?: boolean; error?: string }
}

/**
 * Passes when the member's API server accepts a ServiceAccount token that it has just issued, which shows that pods can
 * authenticate to it.
 */
export const inClusterToken: Gate = async (context, { namespace = DEFAULT_NAMESPACE, serviceAccount = 'default' }) => {
  const account = `${namespace}/${serviceAccount}`
  try {
    const token = await requestToken(context.client, { namespace, name: serviceAccount }, TOKEN_SPEC)
    if (token === '') return waiting(`no token was made for ServiceAccount ${account}`)
    return await review(context, account, token)
  } catch (error) {
    if (!isKubeError(error, 'NotFound')) throw error
    return waiting(`ServiceAccount ${account} does not exist`)
  }
}

async function review({ client }: GateContext, account: string, token: string): Promise<StepResult> {
  const answer = await client.raw('POST', '/apis/authentication.k8s.io/v1/tokenreviews', {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenReview',
    spec: { token },
  })
  const { authenticated, error } = statusOf(answer)
  if (authenticated === true) return DONE
  return waiting(`the token of ServiceAccount ${account} is not accepted${error ? `: ${error}` : ''}`)
}

function statusOf(answer: unknown): NonNullable<Answer['status']> {
  return typeof answer === 'object' && answer !== null ? ((answer as Answer).status ?? {}) : {}
}
