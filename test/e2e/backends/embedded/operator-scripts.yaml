# The kinds of objects that an operator's release manifest holds.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: gadgets.example.org }
spec:
  group: example.org
  scope: Namespaced
  names: { plural: gadgets, kind: Gadget }
  versions:
    - { name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: manager }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: manager }
spec:
  selector: { matchLabels: { app: manager } }
  template:
    metadata: { labels: { app: manager } }
    spec:
      serviceAccountName: manager
      containers:
        - { name: manager, image: "manager:1", ports: [{ name: https, containerPort: 8443 }] }
---
apiVersion: v1
kind: Service
metadata: { name: manager }
spec:
  selector: { app: manager }
  ports: [{ port: 443, targetPort: https }]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: { name: gadgets }
webhooks:
  - name: gadgets.example.org
    admissionReviewVersions: [v1]
    sideEffects: None
    clientConfig: { service: { namespace: operator, name: manager } }
    rules: [{ apiGroups: [example.org], apiVersions: [v1], operations: [CREATE], resources: [gadgets] }]
