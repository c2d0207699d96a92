# The guide is docs/guides/helm.md. Unknown keys are rejected.

image:
  # Required. No image is published: build the Dockerfile and push it to your registry.
  repository: ""
  # Default: the chart's appVersion.
  tag: ""
  # Pins the image, such as sha256:3f9c...
  digest: ""
  pullPolicy: IfNotPresent
# Such as [{name: registry}].
imagePullSecrets: []

# All replicas serve requests; one runs the controllers.
replicaCount: 2
# How long a stopping replica serves open exec, attach, port-forward and log sessions. It exits as soon as they have ended.
shutdownTimeoutSeconds: 600

# debug, info, warn or error.
logLevel: info
auditLog:
  # JSON lines with the field `audit` on stdout, at every log level.
  enabled: true

crds:
  # Install and upgrade the CRDs with the release.
  enabled: true
  # Keep them on uninstall. Deleting a CRD deletes every object of its kind.
  keep: true

# The address of Kobe for clients outside the cluster, such as https://kobe.example.com, without a path.
# Default: the address of a LoadBalancer Service. Required for an Ingress, a Gateway or a NodePort.
publicUrl: ""

# "::" where pods have IPv6 addresses.
listenAddress: 0.0.0.0

service:
  # ClusterIP, NodePort or LoadBalancer.
  type: ClusterIP
  port: 443
  # 0: for a NodePort, the port of publicUrl; for a LoadBalancer, any.
  nodePort: 0
  # For a LoadBalancer, merged over annotations that raise the idle timeouts of AWS and Azure.
  annotations: {}
  loadBalancerClass: ""
  loadBalancerSourceRanges: []

ingress:
  # For the host of publicUrl. The controller must use HTTPS to the pods and pass connection upgrades.
  enabled: false
  className: ""
  # Merged over the annotations that ingress-nginx needs.
  annotations: {}

gateway:
  # An HTTPRoute for the host of publicUrl on this Gateway, and a BackendTLSPolicy for HTTPS to the pods. It needs Gateway API 1.4.
  name: ""
  # Default: the release's namespace.
  namespace: ""
  # One of its listeners. Default: all that fit.
  sectionName: ""
  # The route turns the request timeout off. Set it to false for a controller that rejects `timeouts`, such as GKE's.
  timeouts: true

tls:
  # The certificate for publicUrl.
  #   kobe: issued by Kobe's own CA
  #   secret: from secretName
  #   certManager: issued by issuerRef
  #   offload: a publicly trusted one that your load balancer or ingress controller holds
  source: kobe
  # A Secret with tls.crt, tls.key and, for a private CA, ca.crt.
  secretName: ""
  issuerRef:
    name: ""
    kind: ClusterIssuer
    group: cert-manager.io

admin:
  # The AccessPolicy kobe-admin, with a random token in the Secret of that name.
  enabled: true
  rules:
    - pools: ["*"]
      maxTtl: 24h
      maxConcurrentLeases: 100
      maxExtensions: 10
      leases: [view, extend, release]
      quarantine: [view, retry, release]
      upgrades: [pause, resume, restart, undo]
      clusters:
        - names: ["*"]
          verbs: [view, create, set, rollout, power, destroy]

# Existing namespaces that get the ConfigMap kobe-client, with Kobe's address and CA. The release's namespace always does.
clientNamespaces: []

members:
  # The rights to run k3s members. Turn off if you run no k3s pools.
  enabled: true
  # The default of spec.backend.k3s.namespace. Members are privileged pods.
  namespace: kobe-members
  # Create it with Pod Security level `privileged`. It is kept on uninstall.
  createNamespace: true

vkobe:
  # The rights to run vkobe members: unprivileged pods in the release's namespace, each with a namespace for its guest's pods.
  # An admission policy confines Kobe to the namespaces vkobe-* that it has created.
  enabled: false
  # KOBE_SYNC_IMAGE, with its tag. Default: the operator's image, so each upgrade replaces the idle vkobe members.
  syncImage: ""
  # Lets all vkobe pools lease although the host does not enforce NetworkPolicies. Guests can then reach every pod and node.
  allowUnisolated: false
  # For pools with backend.vkobe.ingress: the right to manage Ingresses in the namespaces of their guests.
  ingress: false
  # For pools with backend.vkobe.ingress.gateway, instead: the right to manage HTTPRoutes there.
  gateway: false
  # For pools with backend.vkobe.metricsApi: the right to read the usage of nodes, and of the pods of their guests.
  metricsApi: false

velero:
  # Snapshots for k3s and vkobe pools: the rights to run pods, and to read and create Secrets, in the namespace below.
  enabled: false
  # An existing namespace with the BackupStorageLocation. Kobe can use its ServiceAccounts, so prefer one without a Velero server.
  namespace: velero
  # KOBE_VELERO_IMAGE and KOBE_VELERO_PLUGIN_IMAGE, with their tags. Default: the releases that Kobe is tested with.
  image: ""
  pluginImage: ""

rbac:
  # Let Kobe cordon, drain and remove this cluster's own nodes (a ManagedCluster with connection.inCluster).
  nodes: false
  # Also let it run hooks and the Jobs of the provider `reboot` in kube-system. This amounts to root on every node.
  reboot: false
  # Also let it patch Deployments, to start the new pod of one that has opted in before the old pod goes.
  startFirst: false
  # Also let it create placeholder Jobs in kube-system, for a ManagedCluster with drain.makeRoom.
  makeRoom: false
  clusterApi:
    # Let Kobe create and delete Cluster API clusters in its namespace, for pools of type capi.
    pools: false
    # Also let it create and delete a namespace kobe-capi-* for each of them, for pools with namespacePerMember.
    namespaces: false
    # Let Kobe resize MachineDeployments and delete Machines in these existing namespaces, for the provider clusterApi.
    machineNamespaces: []

serviceAccount:
  # Of the ServiceAccount kobe-operator, such as eks.amazonaws.com/role-arn.
  annotations: {}

diagnostics:
  s3:
    # s3://bucket/prefix. Default: diagnostics of leases are stored in Secrets.
    url: ""
    # Default: AWS_REGION, else us-east-1.
    region: ""
    # The URL of an S3-compatible store. Default: AWS.
    endpoint: ""
    # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, which become the pod's default AWS credentials.
    # Default: the role of the ServiceAccount.
    credentialsSecret: ""

# Enough for 100 members and a lease a second. For managed clusters with thousands of nodes, see docs/reference/systems.md#large-clusters.
resources:
  requests:
    cpu: 300m
    memory: 512Mi
    ephemeral-storage: 64Mi
  limits:
    memory: 1Gi

podDisruptionBudget:
  # Drains evict one replica at a time. Not created for a single replica.
  enabled: true

networkPolicy:
  # Admits traffic to the HTTPS port only.
  enabled: true
  # NetworkPolicy peers that may connect. Default: all.
  from: []
  # NetworkPolicy egress rules. DNS and k3s and vkobe members are added. Default: no restriction.
  # List the API server, managed clusters, providers, capi members, KobeStores, chart repositories, OIDC issuers and S3.
  egress: []

metrics:
  # /metrics requires the key `token` of the Secret kobe-metrics, which Kobe creates if it is missing. The ServiceMonitor sends it.
  auth: true

serviceMonitor:
  # Needs the Prometheus Operator.
  enabled: false
  interval: 30s
  labels: {}

prometheusRule:
  # The alerts of docs/reference/alerts.md. Needs the Prometheus Operator, and a scrape such as the ServiceMonitor.
  enabled: false
  # Of the PrometheusRule. kube-prometheus-stack selects `release: <its release name>`, here and on the ServiceMonitor.
  labels: {}
  # Added to every alert, such as team: platform.
  alertLabels: {}
  # Names of alerts to leave out.
  disabled: []
  # Where your team can read docs/reference/alerts.md. Default: runbook_url holds that path.
  runbookUrl: ""

grafanaDashboards:
  # ConfigMaps with the label grafana_dashboard: "1", which Grafana's sidecar loads.
  enabled: false
  # Default: the release's namespace.
  namespace: ""
  labels: {}
  # Such as grafana_folder: Kobe.
  annotations: {}

tests:
  # `helm test` leases from this pool. Default: it only lists the pools.
  pool: ""

# Passed to the operator's pods.
podAnnotations: {}
podLabels: {}
podSecurityContext:
  runAsNonRoot: true
  seccompProfile:
    type: RuntimeDefault
priorityClassName: ""
nodeSelector:
  kubernetes.io/os: linux
tolerations: []
affinity: {}
# Default: on different nodes where possible.
topologySpreadConstraints: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
