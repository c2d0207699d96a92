/**
 * Finds the AccessPolicy rules that strangers could match. Anybody can get a token for any audience from a public OIDC
 * issuer such as GitHub Actions, so only a rule that matches a claim about the token's owner admits a caller.
 */
import type { AccessPolicy, AccessRule } from '../../api/v1alpha1/access-policy.ts'

interface PublicIssuer {
  readonly everybody: string
  /**
   * The claims whose value a stranger cannot choose, with the most suitable first. Claims for a branch, an environment
   * or a shared workflow do not qualify.
   */
  readonly claims: readonly string[]
}

const GITHUB_OWNERS = ['repository_owner_id', 'repository_owner', 'enterprise_id', 'enterprise']
const GITLAB_PROJECTS = ['namespace_id', 'namespace_path', 'project_id', 'project_path']

const PUBLIC_ISSUERS: ReadonlyMap<string, PublicIssuer> = new Map([
  [
    'https://token.actions.githubusercontent.com',
    {
      everybody: 'every repository on GitHub',
      claims: [...GITHUB_OWNERS, 'repository_id', 'repository', 'workflow_ref', 'sub'],
    },
  ],
  [
    'https://gitlab.com',
    {
      everybody: 'every project and user on GitLab.com',
      claims: [...GITLAB_PROJECTS, ...GITLAB_PROJECTS.map((claim) => `job_${claim}`), 'groups_direct', 'email', 'sub'],
    },
  ],
  ['https://accounts.google.com', { everybody: 'every Google account', claims: ['hd', 'email', 'sub'] }],
  [
    'https://agent.buildkite.com',
    {
      everybody: 'every pipeline on Buildkite',
      claims: ['organization_slug', 'organization_id', 'pipeline_id', 'sub'],
    },
  ],
])

const issuerOf = ({ spec }: AccessPolicy): PublicIssuer | undefined => PUBLIC_ISSUERS.get(spec.auth.oidc?.issuer ?? '')

const claimNames = ({ match }: AccessRule): string[] => [...Object.keys(match?.claims ?? {}), match?.claim ?? []].flat()

/** Reports whether anybody could get a token that matches the rule. */
export function isOpenRule(policy: AccessPolicy, rule: AccessRule): boolean {
  const issuer = issuerOf(policy)
  return issuer !== undefined && !claimNames(rule).some((name) => issuer.claims.includes(name))
}

/** Returns one sentence for each rule that admits nobody by itself, because strangers could match it. */
export function openRules(policy: AccessPolicy): string[] {
  const issuer = issuerOf(policy)
  return policy.spec.rules.flatMap((rule, index) => {
    if (issuer === undefined || !isOpenRule(policy, rule)) return []
    const names = claimNames(rule)
    const why =
      names.length === 0 ? 'it has no `match`' : `\`${names.join('` with `')}\` does not say whose token it is`
    return `spec.rules[${index}] applies only to callers whom another rule admits: it would admit ${issuer.everybody}, because ${why}; match on a claim such as \`${issuer.claims[0]}\``
  })
}
