# Each lease gets a URL, and `kubectl top`. Needs the chart's vkobe.ingress and vkobe.metricsApi; see docs/guides/vkobe-urls.md.
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: ClusterPool
metadata:
  name: preview
  namespace: kobe-system
spec:
  size: 1
  ttl: 8h
  backend:
    type: vkobe
    vkobe:
      ingress:
        domain: preview.example.com
        className: traefik
        allowFrom: [{ namespace: traefik }]
      metricsApi: true
  cluster:
    version: "1.38"
