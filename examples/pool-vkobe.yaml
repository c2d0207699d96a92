# A warm cluster with its own API server, whose pods run on the host. Needs the chart's vkobe.enabled; see docs/guides/vkobe.md.
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: ClusterPool
metadata:
  name: ci-vkobe
  namespace: kobe-system
spec:
  size: 1
  ttl: 1h
  backend:
    type: vkobe
    vkobe:
      quota:
        pods: 50
        requests.cpu: 4
        requests.memory: 8Gi
  cluster:
    version: "1.38"
