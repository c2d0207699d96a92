# A pool whose members have a CRD before they are leased. See docs/guides/prepare-members.md.
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: ClusterPool
metadata:
  name: widgets
  namespace: kobe-system
spec:
  size: 1
  backend:
    type: embedded
  cluster:
    version: v1.36.3
  addons:
    - name: crds
      manifest: |
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: widgets.example.com}
        spec:
          group: example.com
          scope: Namespaced
          names: {kind: Widget, plural: widgets}
          versions:
            - name: v1
              served: true
              storage: true
              schema:
                openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}
  readinessGates:
    - { type: CRDExists, name: widgets.example.com }
