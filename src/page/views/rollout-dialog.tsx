/**
 * The dialog that starts a rollout of a cluster's nodes. Only the plan that was shown last can be started, so every
 * edit discards the plan.
 */
import { useRef, useState } from 'preact/hooks'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Input } from '../../client/operations.ts'
import type { Item } from '../live.ts'
import { Dialog, Field, type Submission } from '../parts/dialog.tsx'
import { enteredLimit, LimitField } from '../parts/limit-field.tsx'
import { describeStart, type Plan, PlanPreview } from '../parts/plan.tsx'
import { isPreviewStale } from '../parts/preview-dialog.tsx'
import { call } from '../session.ts'

type Cluster = Item<'clusters'>
type PlanBody = Input<'planRolloutOfSettings'>['body']

const CHANGES = {
  settings: 'Change the machine settings',
  image: 'Replace the nodes with a new image',
  stored: 'Apply the stored settings',
  restart: 'Restart every node',
}
type Change = keyof typeof CHANGES

export function RolloutDialog({ cluster }: { cluster: Cluster }) {
  const [plan, setPlan] = useState<Plan>()
  const [groups, setGroups] = useState(cluster.groups)
  const edits = useRef(0)
  const onEdit = (): void => {
    edits.current += 1
    setPlan(undefined)
  }
  const onSubmit = async (submission: Submission) => {
    const request = requestOf(cluster.name, submission)
    const planned = edits.current
    const started = plan && (await request.start(plan.digest ?? '').catch(unlessPlanChanged))
    if (started) return describeStart(started, plan)
    // If the server refused a stale plan, the user has to request the new one, so that a second click starts nothing.
    setPlan(undefined)
    const made = await request.plan()
    const current = await call('getCluster', { params: { name: cluster.name } })
    setGroups(current.groups)
    if (plan) {
      const what = differences(factsOf(plan, groups), factsOf(made, current.groups))
      throw new Error(`Nothing was started, because the cluster has changed since the plan. ${what}`)
    }
    if (planned === edits.current) setPlan(made)
    return undefined
  }
  return (
    <Dialog
      title={`Roll the nodes of ${cluster.name}`}
      confirm={plan ? confirmationOf(plan) : 'Show the plan'}
      disabled={plan !== undefined && !plan.canStart}
      wide
      onEdit={onEdit}
      onSubmit={onSubmit}
    >
      <Fields cluster={{ ...cluster, groups }} />
      {plan && <PlanPreview key={plan.digest} plan={plan} scrolls />}
    </Dialog>
  )
}

const confirmationOf = ({ totalNodes, settingsChanges }: Plan): string =>
  totalNodes === 0 && settingsChanges ? 'Store the settings' : 'Start the rollout'

function unlessPlanChanged(error: unknown): undefined {
  if (!isPreviewStale(error)) throw error
}

const factsOf = ({ batches, gaps = [], forcesDrainAfter }: Plan, groups: Cluster['groups']): string[] => [
  ...groups.flatMap(({ name, settings, maxUnavailable }) =>
    Object.entries({ ...settings, maxUnavailable }).flatMap(([key, value]) =>
      value === undefined ? [] : `${key} of ${name} is ${JSON.stringify(value)}`,
    ),
  ),
  ...batches.flatMap(({ nodes }) => nodes.map(({ name }) => `${name} is rolled`)),
  ...new Set(gaps.map(({ workload }) => `${workload} goes down`)),
  ...(forcesDrainAfter ? [`drains are forced after ${forcesDrainAfter}`] : []),
]

function differences(before: readonly string[], after: readonly string[]): string {
  const only = (label: string, facts: readonly string[], others: readonly string[]) => {
    const own = facts.filter((fact) => !others.includes(fact))
    return own.length === 0 ? '' : `${label}: ${own.slice(0, 3).join(', ')}${own.length > 3 ? ', and more' : ''}. `
  }
  return only('Before', before, after) + only('Now', after, before)
}

function Fields({ cluster: { groups, may } }: { cluster: Cluster }) {
  const offered = may.includes('set') ? (Object.keys(CHANGES) as Change[]) : (['stored', 'restart'] as const)
  const [change, setChange] = useState(offered[0])
  const [name, setName] = useState((groups.find(({ type }) => type === 'worker') ?? groups[0])?.name)
  const { settings, maxUnavailable } = groups.find((group) => group.name === name) ?? {}
  return (
    <div class="fields">
      <label class="field">
        Change
        <select name="change" value={change} onInput={({ currentTarget }) => setChange(currentTarget.value as Change)}>
          {offered.map((value) => (
            <option key={value} value={value}>
              {CHANGES[value]}
            </option>
          ))}
        </select>
      </label>
      <label class="field">
        Group
        <select name="group" value={name} onInput={({ currentTarget }) => setName(currentTarget.value)}>
          {groups.map((group) => (
            <option key={group.name}>{group.name}</option>
          ))}
        </select>
      </label>
      {change === 'settings' && (
        <>
          <Field name="offering" label="Offering" placeholder={settings?.offering} />
          <Field name="rootDiskSizeGB" label="Root disk in GB" placeholder={settings?.rootDiskSizeGB?.toString()} />
          <Field name="affinity" label="Affinity groups" placeholder={settings?.affinityGroups?.join(', ')} />
        </>
      )}
      {change === 'image' && <Field name="image" label="Image" placeholder={settings?.image} required />}
      <LimitField otherwise={maxUnavailable} />
    </div>
  )
}

function requestOf(cluster: string, { field, idempotencyKey }: Submission) {
  const [params, change, group = ''] = [{ name: cluster }, field('change'), field('group')]
  const shared = { groups: [group], maxUnavailable: enteredLimit(field) }
  if (change === 'image') {
    const body = omitUndefined<Input<'planRotation'>['body']>({ ...shared, image: field('image') })
    return {
      plan: () => call('planRotation', { params, body }),
      start: (planDigest: string) => call('rotateCluster', { params, body: { ...body, idempotencyKey, planDigest } }),
    }
  }
  const body = omitUndefined<Omit<PlanBody, 'type'>>({
    ...shared,
    settings: change === 'settings' ? { [group]: settingsOf(field) } : undefined,
    restart: change === 'restart' ? {} : undefined,
  })
  return {
    plan: () => call('planRolloutOfSettings', { params, body }),
    start: (planDigest: string) =>
      call('createOperation', { body: { ...body, cluster, type: 'Rollout', idempotencyKey, planDigest } }),
  }
}

/** Returns the machine settings that the user has entered. Empty fields are left out, so those settings stay unchanged. */
function settingsOf(field: Submission['field']) {
  const disk = field('rootDiskSizeGB')
  if (disk !== undefined && !/^[1-9]\d*$/.test(disk)) throw new Error('The root disk must be a whole number of GB.')
  const settings = omitUndefined<NonNullable<PlanBody['settings']>[string]>({
    offering: field('offering'),
    rootDiskSizeGB: disk === undefined ? undefined : Number(disk),
    affinityGroups: field('affinity')
      ?.split(/[\s,]+/)
      .filter(Boolean),
  })
  if (Object.keys(settings).length === 0)
    throw new Error('Enter at least one new setting. Empty fields stay as they are.')
  return settings
}
