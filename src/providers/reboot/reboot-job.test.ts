import { expect, test } from 'vitest'
import { DEFAULT_REBOOT_SETTINGS } from '../../api/v1alpha1/provider-settings.ts'
import { renderRebootJob } from './reboot-job.ts'

test.each([
  ['systemctl reboot', false, 'systemctl reboot'],
  ['systemctl reboot', true, 'systemctl reboot --ignore-inhibitors'],
  ['apiclient reboot', true, 'apiclient reboot'],
])('the command %s with ignoreLocks: %s', (command, ignoreLocks, expected) => {
  const settings = { ...DEFAULT_REBOOT_SETTINGS, command: command.split(' ') }
  const job = renderRebootJob(settings, { metadata: { name: 'n1', uid: 'n1' } }, 0, { ignoreLocks })
  expect(job.spec.template.spec.containers[0]?.args.join(' ')).toBe(expected)
})
