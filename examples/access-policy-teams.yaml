# People and CI jobs who share the pool of pool-shared.yaml as teams. Put in your issuer, groups and repositories.
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: AccessPolicy
metadata:
  name: people
  namespace: kobe-system
spec:
  auth:
    oidc:
      issuer: https://login.example.com
      clientId: kobe-cli
      audience: [kobe-cli]
  identity: "{email}"
  rules:
    # The platform team sees every lease, and can take a cluster back.
    - match: { claim: groups, value: platform }
      team: platform
      pools: [shared]
      leases: [view, extend, release]
      maxTtl: 8h
      maxConcurrentLeases: 3
    - match: { claim: groups, value: payments }
      team: payments
      pools: [shared]
      teamLeases: [view, release]
      maxTtl: 8h
      maxConcurrentLeases: 3
---
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: AccessPolicy
metadata:
  name: ci
  namespace: kobe-system
spec:
  auth:
    oidc:
      issuer: https://token.actions.githubusercontent.com
      audience: [kobe]
  identity: "{repository}"
  rules:
    # The jobs that build a tag go first. They are a team of their own, because no priority overrides a team's limit.
    - match:
        claims:
          repository: &payments [my-org/cart, my-org/fraud, my-org/invoices, my-org/ledger, my-org/refunds, my-org/shop]
          ref_type: [tag]
      team: payments-release
      priority: 100
      pools: [shared]
      maxTtl: 2h
      maxConcurrentLeases: 20
    - match:
        claims:
          repository: *payments
      team: payments
      pools: [shared]
      maxTtl: 2h
      maxConcurrentLeases: 10
    # Every other repository of the organization is a team of its own.
    - match: { claim: repository_owner, value: my-org }
      team: "{repository}"
      pools: [shared]
      maxTtl: 2h
      maxConcurrentLeases: 10
