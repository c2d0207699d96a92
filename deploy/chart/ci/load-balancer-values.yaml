image: {repository: registry.example.com/kobe}
publicUrl: https://kobe.example.com:8443
service:
  type: LoadBalancer
  port: 8443
  nodePort: 31443
  annotations: {service.beta.kubernetes.io/aws-load-balancer-scheme: internal}
  loadBalancerClass: service.k8s.aws/nlb
  loadBalancerSourceRanges: [192.0.2.0/24]
tls: {source: secret, secretName: wildcard}
crds: {keep: false}
members: {createNamespace: false}
vkobe: {enabled: true, syncImage: "registry.example.com/kobe:pinned", ingress: true, gateway: true, metricsApi: true, allowUnisolated: true}
velero: {enabled: true, namespace: default, image: "registry.example.com/velero:1", pluginImage: "registry.example.com/velero-aws:1"}
