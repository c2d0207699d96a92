/** The chart's alerts and dashboards, as files. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'
import { CHART } from '../../support/harness/helm.ts'

export interface Rule {
  readonly alert: string
  readonly expr: string
  readonly labels: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<string, string>>
}

export interface RuleFile {
  readonly groups: readonly { readonly rules: readonly Rule[] }[]
}

interface Dashboard {
  readonly uid: string
  readonly templating: { readonly list: readonly { readonly type: string; readonly query: string }[] }
  readonly panels: readonly {
    readonly title: string
    readonly targets: readonly { readonly expr: string; readonly legendFormat: string }[]
  }[]
}

export const rulesOf = ({ groups }: RuleFile): Rule[] => groups.flatMap(({ rules }) => rules)

export const RULE_FILE = join(CHART, 'monitoring', 'alerts.yaml')
export const RULES = rulesOf(parse(readFileSync(RULE_FILE, 'utf8')))
export const DASHBOARDS: readonly Dashboard[] = globSync(join(CHART, 'monitoring', 'dashboards', '*.json'))
  .sort()
  .map((file) => JSON.parse(readFileSync(file, 'utf8')))
