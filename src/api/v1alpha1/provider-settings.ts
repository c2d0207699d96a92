/** Defines the schemas of `spec.provider.reboot` and `spec.provider.webhook` in a ManagedCluster. */

import type { Static } from '@sinclair/typebox'
import { applyDefaults } from '../defaults.ts'
import { choice, DNS_LABEL, defaulted, duration, flag, list, name, object, optional } from '../field.ts'
import { toStructural } from '../structural.ts'
import { secretKey, url } from './health-check.ts'
import { UpgradeJobSchema } from './node-jobs.ts'

export const DEFAULT_REBOOT_TIMEOUT = '5m'

export const RebootSettingsSchema = object(
  'Nodes restart themselves through a privileged Job; no cloud API is needed.',
  {
    command: defaulted(
      list(
        'The restart command and its arguments. It runs as root in the mount namespace of the node, without a shell.',
        name('One word.', { maxLength: 4096 }),
        { minItems: 1, maxItems: 64 },
      ),
      ['systemctl', 'reboot'],
    ),
    image: defaulted(
      name(
        'Image of the pods that restart nodes. The image must contain `sh`, `nsenter` and the text tools of busybox.',
        {
          maxLength: 512,
        },
      ),
      'busybox:1.37',
    ),
    imagePullSecret: optional(name('Secret in `namespace` to pull the image with.', { maxLength: 253 })),
    namespace: defaulted(
      name('Namespace of the restart pods in the managed cluster. It must admit privileged pods.', {
        pattern: DNS_LABEL,
        maxLength: 63,
      }),
      'kube-system',
    ),
    timeout: defaulted(
      duration(
        'How long Kobe waits for each of these: the restart Job to start, the node to go down, and an upgraded kubelet to report its version. `nodeTimeout` limits the boot itself.',
      ),
      DEFAULT_REBOOT_TIMEOUT,
    ),
    upgrade: optional(UpgradeJobSchema),
    markerFile: optional(
      name(
        'A file whose presence on a node requests a restart, such as `/var/run/reboot-required`. An unprivileged DaemonSet watches it.',
        { pattern: '^(/[^/]+)+$', maxLength: 1024 },
      ),
    ),
  },
)
export type RebootSettings = Static<typeof RebootSettingsSchema>

/**
 * The settings to use if `spec.provider.reboot` is omitted. The API server does not fill in the defaults of a block
 * that is missing altogether.
 */
export const DEFAULT_REBOOT_SETTINGS = applyDefaults(toStructural(RebootSettingsSchema), {}) as RebootSettings

export const WebhookSettingsSchema = object(
  'Your own HTTP service controls the machines: docs/guides/webhook-provider.md.',
  {
    url: url(
      'Where requests are posted, without user and password. Use https outside of a trusted network: responses are not signed.',
    ),
    secretRef: secretKey(
      'Secret with the signing secret: `whsec_` and 24 to 64 random bytes in base64. If the key holds several secrets, one per line, Kobe signs with all of them.',
      'secret',
    ),
    caSecretRef: optional(
      secretKey('Secret with the CA certificates to trust, in PEM. Default: the system trust store.', 'ca.crt'),
    ),
    timeout: defaulted(duration('Timeout for each request.'), '15s'),
    allowTerminate: defaulted(
      flag(
        'Whether machines may be created and terminated. Kobe needs this to replace nodes, to scale and to destroy the cluster.',
      ),
      false,
    ),
    allowUpgrade: optional(flag('Whether the service implements `upgrade` and `upgradeCluster`. Default: false.')),
    etcdMembership: optional(
      flag(
        'Whether your service implements `removeEtcdMember` and joins new machines to etcd. Kobe needs this to replace control and etcd machines. Implies `controlPlaneHealth: Webhook`. Default: false.',
      ),
    ),
    controlPlaneHealth: defaulted(
      choice(
        ['StaticPods', 'Webhook'] as const,
        "How Kobe learns whether etcd and the API servers are healthy. `StaticPods`: from the static pods of kubeadm. `Webhook`: from your service's `health` action. Use `Webhook` without kubeadm, or with external etcd.",
      ),
      'StaticPods',
    ),
  },
)
export type WebhookSettings = Static<typeof WebhookSettingsSchema>

export const WEBHOOK_SECRET_FORMAT =
  'whsec_ and 24 to 64 random bytes in base64; make one with: echo "whsec_$(openssl rand -base64 32)"'

/**
 * Returns the base64 keys in a webhook signing secret, or undefined if any of them is malformed. Each key must begin
 * with `whsec_`, so that a Secret with some other credential cannot be used for signing.
 */
export function parseWebhookSecret(text: string): readonly string[] | undefined {
  const keys = text
    .trim()
    .split(/\s+/)
    .map((word) => /^whsec_([A-Za-z0-9+/]{32,86}={0,2})$/.exec(word)?.[1])
  return keys.every((key) => key !== undefined) ? keys : undefined
}
