/** Objects with one reference each. `make(name, true)` gets it wrong, and `make(name, false)` is the correct twin. */
const RBAC = 'rbac.authorization.k8s.io/v1'

export const object = (apiVersion: string, kind: string, name: string, fields: object = {}) => ({
  apiVersion,
  kind,
  metadata: { name },
  ...fields,
})

const template = (name: string, container: object, spec: object) => ({
  metadata: { labels: { app: name } },
  spec: {
    containers: [{ name: 'main', image: 'web', ports: [{ name: 'http', containerPort: 8080 }], ...container }],
    ...spec,
  },
})

export const deployment = (name: string, container = {}, spec = {}, replicas = 1) =>
  object('apps/v1', 'Deployment', name, {
    spec: { replicas, selector: { matchLabels: { app: name } }, template: template(name, container, spec) },
  })

export const service = (name: string, port: object = {}, selector: object = { app: name }) =>
  object('v1', 'Service', name, { spec: { selector, ports: [{ port: 443, targetPort: 'http', ...port }] } })

export const role = (name: string, resources: string[]) =>
  object(RBAC, 'Role', name, { rules: [{ apiGroups: [''], resources, verbs: ['create'] }] })

export const binding = (name: string, to = name, account = 'default') =>
  object(RBAC, 'RoleBinding', name, {
    roleRef: { kind: 'Role', name: to },
    subjects: [{ kind: 'ServiceAccount', name: account }],
  })

/** It reviews the pods of the Deployment `NAME-user`. */
export const webhook = (name: string, to: object = {}, failurePolicy = 'Fail') =>
  object('admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration', name, {
    webhooks: [
      {
        name: `${name}.example.com`,
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
        failurePolicy,
        objectSelector: { matchLabels: { app: `${name}-user` } },
        rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
        clientConfig: { service: { namespace: 'default', name, ...to } },
      },
    ],
  })

const ingress = (name: string, to: object) =>
  object('networking.k8s.io/v1', 'Ingress', name, {
    spec: {
      rules: [
        {
          http: {
            paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name, port: { number: 443 }, ...to } } }],
          },
        },
      ],
    },
  })

export const CASES: Record<string, { says: string; make(name: string, isWrong: boolean): object[] }> = {
  probe: {
    says: 'the container has no port named web (Deployment',
    make: (name, isWrong) => [deployment(name, { livenessProbe: { httpGet: { port: isWrong ? 'web' : 'http' } } })],
  },
  cron: {
    says: 'its pods will not start: secret "typo" not found (CronJob',
    make(name, isWrong) {
      const pod = template(
        name,
        { envFrom: [{ secretRef: { name: isWrong ? 'typo' : name } }] },
        { restartPolicy: 'Never' },
      )
      const spec = { schedule: '@yearly', suspend: true, jobTemplate: { spec: { template: pod } } }
      return [object('v1', 'Secret', name), object('batch/v1', 'CronJob', name, { spec })]
    },
  },
  subpath: {
    says: 'has no file app.yml (Deployment',
    make: (name, isWrong) => [
      object('v1', 'ConfigMap', name, { data: { 'app.yaml': 'a: 1' } }),
      deployment(
        name,
        { volumeMounts: [{ name: 'config', mountPath: '/app.yaml', subPath: isWrong ? 'app.yml' : 'app.yaml' }] },
        { volumes: [{ name: 'config', configMap: { name } }] },
      ),
    ],
  },
  selector: {
    says: 'no pod or pod template has the labels app=typo (Service',
    make: (name, isWrong) => [deployment(name, {}, {}, 0), service(name, {}, { app: isWrong ? 'typo' : name })],
  },
  'port-name': {
    says: 'targets the TCP port web, which no selected pod declares (Service',
    make: (name, isWrong) => [deployment(name), service(name, { targetPort: isWrong ? 'web' : 'http' })],
  },
  'port-number': {
    says: 'targets the TCP port 80, which no selected pod declares (Service',
    make: (name, isWrong) => [deployment(name), service(name, { targetPort: isWrong ? 80 : 8080 })],
  },
  protocol: {
    says: 'targets the UDP port http, which no selected pod declares (Service',
    make: (name, isWrong) => [deployment(name), service(name, { protocol: isWrong ? 'UDP' : 'TCP' })],
  },
  backend: {
    says: 'Service shop/typo does not exist (Ingress',
    make: (name, isWrong) => [service(name, {}, {}), ingress(name, { name: isWrong ? 'typo' : name })],
  },
  'backend-port': {
    says: 'has no port 80 (Ingress',
    make: (name, isWrong) => [service(name, {}, {}), ingress(name, { port: { number: isWrong ? 80 : 443 } })],
  },
  autoscaler: {
    says: 'Deployment shop/typo does not exist (HorizontalPodAutoscaler',
    make: (name, isWrong) => [
      deployment(name),
      object('autoscaling/v2', 'HorizontalPodAutoscaler', name, {
        spec: {
          maxReplicas: 2,
          scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: isWrong ? 'typo' : name },
        },
      }),
    ],
  },
  'autoscaler-group': {
    says: '"extensions/v1beta1" has no workload of the kind Deployment (HorizontalPodAutoscaler',
    make: (name, isWrong) => [
      deployment(name),
      object('autoscaling/v2', 'HorizontalPodAutoscaler', name, {
        spec: {
          maxReplicas: 2,
          scaleTargetRef: { apiVersion: isWrong ? 'extensions/v1beta1' : 'apps/v1', kind: 'Deployment', name },
        },
      }),
    ],
  },
  misplaced: {
    says: 'ServiceAccount absent/misplaced does not exist (RoleBinding',
    make: (name, isWrong) => [
      object('v1', 'ServiceAccount', name),
      role(name, ['events']),
      {
        ...binding(name),
        subjects: [{ kind: 'ServiceAccount', namespace: 'absent', name: isWrong ? name : 'monitoring' }],
      },
    ],
  },
  role: {
    says: 'Role shop/typo does not exist (RoleBinding',
    make: (name, isWrong) => [role(name, ['events']), binding(name, isWrong ? 'typo' : name)],
  },
  subject: {
    says: 'ServiceAccount shop/typo does not exist (RoleBinding',
    make: (name, isWrong) => [
      object('v1', 'ServiceAccount', name),
      role(name, ['events']),
      binding(name, name, isWrong ? 'typo' : name),
    ],
  },
}
