# Together, the files in this folder set every value.
image:
  repository: registry.example.com/kobe
  tag: 20260101
  digest: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
  pullPolicy: Always
imagePullSecrets: [{name: registry}]
replicaCount: 3
shutdownTimeoutSeconds: 120
logLevel: debug
publicUrl: https://kobe.example.com
gateway: {name: public, namespace: edge, sectionName: websecure, timeouts: false}
ingress:
  enabled: true
  className: nginx
  annotations: {nginx.ingress.kubernetes.io/proxy-read-timeout: "600"}
tls:
  source: certManager
  issuerRef: {name: private, kind: AWSPCAIssuer, group: awspca.cert-manager.io}
admin:
  rules: [{pools: [ci-*], maxTtl: 1h, maxConcurrentLeases: 5}]
clientNamespaces: [default]
members: {namespace: guests}
rbac:
  nodes: true
  reboot: true
  startFirst: true
  makeRoom: true
  clusterApi: {pools: true, namespaces: true, machineNamespaces: [default]}
serviceAccount:
  annotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::111122223333:role/kobe"}
diagnostics:
  s3: {url: "s3://diagnostics/kobe", region: eu-west-1, endpoint: "https://s3.example.com", credentialsSecret: s3}
resources:
  requests: {cpu: 750m}
  limits: {memory: 2Gi}
networkPolicy:
  from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ingress-nginx}}}]
  egress: [{ports: [{port: 443}]}]
metrics: {auth: false}
serviceMonitor:
  enabled: true
  interval: 1m
  labels: {release: prometheus}
prometheusRule:
  enabled: true
  labels: {role: alert-rules}
  alertLabels: {escalation: office-hours}
  disabled: [KobeLeasesWaiting]
  runbookUrl: https://wiki.example.com/kobe/alerts
grafanaDashboards:
  enabled: true
  namespace: default
  labels: {grafana_instance: internal-grafana}
  annotations: {grafana_folder: Clusters}
tests: {pool: ci-small}
podAnnotations: {example.com/owner: platform}
podLabels: {team: platform}
podSecurityContext: {runAsUser: 10001}
priorityClassName: system-cluster-critical
nodeSelector: {role: system}
tolerations: [{key: system, operator: Exists}]
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: spot, operator: DoesNotExist}]}]
topologySpreadConstraints:
  - topologyKey: topology.kubernetes.io/zone
    maxSkew: 1
    whenUnsatisfiable: DoNotSchedule
    labelSelector: {matchLabels: {app.kubernetes.io/name: kobe}}
extraEnv: [{name: NODE_EXTRA_CA_CERTS, value: /etc/company/ca.crt}]
extraVolumes: [{name: company, configMap: {name: company-ca}}]
extraVolumeMounts: [{name: company, mountPath: /etc/company}]
