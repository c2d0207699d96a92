/** Returns the name of the infrastructure machine template, which serves as the `image` of a node group. */
import { type CapiMachine, CLUSTER_NAME_LABEL, type MachineSet, type ProviderReference } from '../../api/cluster-api.ts'
import { parseTimestamp } from '../../api/timestamp.ts'
import { isObjectName } from '../../api/v1alpha1/cluster-api-settings.ts'
import { discoverReferencedKind } from '../../kube/discovery.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { type MachineSettings, SETTING_NAMES, type SettingsProblem } from '../provider.ts'
import { type Group, isControlledBy, type Session, setOf } from './inventory.ts'

export const templateOf = ({ spec }: Pick<MachineSet, 'spec'>): string => spec.template.spec.infrastructureRef.name

const identify = (ref: ProviderReference | undefined): string | undefined => ref && `${ref.kind}/${ref.name}`

/** Returns the template fields whose change makes Cluster API replace the Machines. It changes all other fields in place. */
function rolloutFields({ spec }: Pick<MachineSet, 'spec'>): Record<string, string | undefined> {
  const { version, bootstrap, infrastructureRef, failureDomain } = spec.template.spec
  return {
    'Kubernetes version': version,
    'bootstrap template': identify(bootstrap.configRef) ?? bootstrap.dataSecretName,
    'infrastructure template': identify(infrastructureRef),
    'failure domain': failureDomain,
  }
}

/**
 * Returns why Cluster API wants to replace the Machine, or undefined if it is up to date. This compares the specs,
 * because the conditions lag behind a change of the template.
 */
export function whyOutdated(group: Group, machine: CapiMachine, now: number): string | undefined {
  const set = setOf(group, machine)
  if (set === undefined) return undefined
  const has = rolloutFields(set)
  const [field] = Object.entries(rolloutFields(group.deployment)).find(([key, value]) => has[key] !== value) ?? []
  if (field !== undefined) return `with an earlier ${field}`
  const { rollout, rolloutAfter } = group.deployment.spec
  const after = parseTimestamp(rollout?.after ?? rolloutAfter) ?? Number.POSITIVE_INFINITY
  const createdAt = parseTimestamp(set.metadata.creationTimestamp) ?? now
  return createdAt < after && after <= now ? 'from before the requested rollout' : undefined
}

/** Returns the problems with the settings. The caller does not name a node group, so a template is accepted if any group can use it. */
export async function settingsProblems(
  session: Session,
  groups: readonly Group[],
  settings: MachineSettings,
): Promise<SettingsProblem[]> {
  const problem = (field: SettingsProblem['field'], message: string) => ({ field, message, onlyForExisting: false })
  const problems = SETTING_NAMES.filter((field) => field !== 'image' && settings[field] !== undefined).map((field) =>
    problem(field, `provider clusterApi cannot set ${field}: put it in a new machine template, and name that as image`),
  )
  const { image } = settings
  if (image === undefined) return problems
  const answers = await Promise.all(groups.map((group) => templateProblem(session, group, image)))
  const [first] = answers
  return first === undefined || answers.includes(undefined) ? problems : [...problems, problem('image', first)]
}

async function templateProblem(session: Session, group: Group, name: string): Promise<string | undefined> {
  const { cluster, deployment, topologyIndex } = group
  if (name === templateOf(deployment)) return undefined
  const { name: clusterName, namespace = '' } = cluster.metadata
  if (topologyIndex !== undefined)
    return `the ClusterClass of Cluster ${namespace}/${clusterName} makes the templates of group ${group.name}: change the Cluster's variables, then rotate without an image`
  const ref = deployment.spec.template.spec.infrastructureRef
  if (!isObjectName(name)) return `the image must be the name of a ${ref.kind}`
  const type = await discoverReferencedKind(session.client, ref)
  const template = type && (await getIfPresent(session.client, type, { namespace, name }))
  // Accept only this Cluster's templates. A user who may set an image must not gain another cluster's cloud role and network that way.
  const isOwn =
    template !== undefined &&
    (template.metadata.labels?.[CLUSTER_NAME_LABEL] === clusterName || isControlledBy(template, cluster))
  return isOwn
    ? undefined
    : `namespace ${namespace} has no ${ref.kind} ${name} with the label ${CLUSTER_NAME_LABEL}=${clusterName}: create or label it`
}
