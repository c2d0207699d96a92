/**
 * Finds AccessPolicy rules that admit strangers. Anybody can get a token for any audience from a public OIDC issuer
 * such as GitHub Actions, so a rule must match a claim that identifies the token's owner.
 */
import type { AccessPolicy } from '../../api/v1alpha1/access-policy.ts'
import { conditionsOf } from './rule.ts'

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

/** Returns one sentence for each rule that strangers can match. */
export function openRules({ spec }: AccessPolicy): string[] {
  const issuer = PUBLIC_ISSUERS.get(spec.auth.oidc?.issuer ?? '')
  if (issuer === undefined) return []
  return spec.rules.flatMap((rule, index) => {
    const names = conditionsOf(rule).map(([first]) => first?.claim)
    if (names.some((name) => name === undefined || issuer.claims.includes(name))) return []
    const why =
      names.length === 0 ? 'it has no `match`' : `\`${names.join('` with `')}\` does not say whose token it is`
    return `spec.rules[${index}] admits ${issuer.everybody}, because ${why}; match on a claim such as \`${issuer.claims[0]}\``
  })
}
