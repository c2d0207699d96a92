# Every type of check in docs/guides/stop-when-service-suffers.md. A template: the Secrets, URLs and image are placeholders for your own.
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: ManagedCluster
metadata:
  name: shop
  namespace: kobe-system
spec:
  connection:
    kubeconfigSecretRef: { name: shop-kubeconfig }
  provider:
    type: reboot
  nodeGroups:
    - name: control
      type: control
    - name: workers
      type: worker
      maxUnavailable: 2
  healthChecks:
    - { name: api, type: controlPlane }
    - { name: apps, type: workloads, workloads: { namespaces: [shop], matchLabels: { tier: front } } }
    - { name: budgets, type: pdbHeadroom }
    - name: shop
      type: http
      http: { url: "https://shop.example/healthz", status: 200 }
    - name: errors
      role: Service
      type: prometheus
      prometheus:
        url: https://prometheus.example
        # A healthy service may have no 5xx series, and an idle one would divide by zero. Both give 0 here.
        # A service that is not scraped gives no data, which fails the check.
        query: >-
          (sum(rate(http_requests_total{service="shop",code=~"5.."}[2m])) or vector(0))
          / clamp_min(sum(rate(http_requests_total{service="shop",code=~"[1-5].."}[2m])), 1e-9)
        is: Below
        value: 0.01
        bearerTokenSecretRef: { name: prometheus-access }
        caSecretRef: { name: prometheus-access }
    - name: ceph
      role: Recovery
      recoveryTimeout: 2h
      type: prometheus
      prometheus: { url: "https://prometheus.example", query: max(ceph_health_status), is: AtMost, value: 0 }
    - name: smoke
      type: job
      timeout: 120s
      job:
        namespace: shop
        template: { template: { spec: { containers: [{ name: smoke, image: "registry.example/smoke:1" }] } } }
    - name: zones
      type: cel
      cel: { expression: "nodes.exists(n, n.metadata.labels['topology.kubernetes.io/zone'] == 'b')" }
  pace:
    canary: One
    consecutive: 3
    bakeTime: 10m
