# Lets CloudStack clients change every managed cluster through /client/api. See docs/reference/cloudstack.md.
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: AccessPolicy
metadata:
  name: cloudstack-clients
  namespace: kobe-system
spec:
  auth:
    cloudstack: { secretRef: cloudstack-clients } # api-key, secret-key
  rules:
    - pools: []
      maxTtl: 1h
      maxConcurrentLeases: 0
      clusters:
        - names: ["*"]
          verbs: [view, set, rollout, power]
