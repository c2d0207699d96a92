# Two warm k3s clusters that run containers. Needs a real host cluster and deploy/rbac/members.yaml; see docs/guides/k3s-pools.md.
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: ClusterPool
metadata:
  name: ci-k3s
  namespace: kobe-system
spec:
  size: 2
  ttl: 1h
  backend:
    type: k3s
    k3s:
      image: rancher/k3s
      namespace: kobe-members
  cluster:
    version: v1.34.3+k3s1
    # Packaged components that short-lived clusters rarely need. Each member would pull their images.
    serverArgs: [--disable=traefik, --disable=servicelb, --disable=metrics-server]
  resources:
    requests:
      cpu: 250m
    limits:
      # k3s itself takes 768Mi of this.
      memory: 3Gi
