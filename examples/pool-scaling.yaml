# Grows with demand, shrinks when it is quiet, and rolls to a new template with one spare member and never less than one Ready.
#   kubectl apply -f examples/pool-scaling.yaml
#   kobe with-lease ci-elastic -- kubectl -n team get widgets
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: ClusterPool
metadata:
  name: ci-elastic
  namespace: kobe-system
spec:
  ttl: 30m
  backend:
    type: embedded
    embedded:
      isolation: shared
      storage: memory
  cluster:
    version: v1.36.0
  scaling:
    minReady: 1
    maxClusters: 10
    scaleUpThreshold: 0
    scaleDownAfter: 5m
    queueTimeout: 5m
  upgradePolicy:
    maxRecycling: 1
    maxSurge: 1
    minReadyDuringUpgrade: 1
  healthCheck:
    intervalSeconds: 15
    failureThreshold: 3
  addons:
    - name: team-namespace
      manifest: |
        apiVersion: v1
        kind: Namespace
        metadata:
          name: team
    - name: widgets
      manifest: |
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata:
          name: widgets.example.com
        spec:
          group: example.com
          scope: Namespaced
          names: {kind: Widget, plural: widgets, singular: widget}
          versions:
            - name: v1
              served: true
              storage: true
              schema:
                openAPIV3Schema:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
  readinessGates:
    - type: AddonsReady
    - type: CRDExists
      name: widgets.example.com
