# Jobs of GitHub Actions in the organization my-org may lease from the pools whose names start with ci-.
# Put in the name of your organization. Its number, as `repository_owner_id`, is safer, because a name can be given up.
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: AccessPolicy
metadata:
  name: github
  namespace: kobe-system
spec:
  auth:
    oidc:
      issuer: https://token.actions.githubusercontent.com
      audience: [kobe]
  # The jobs of one repository share a quota, and see each other's leases.
  identity: "{repository}"
  rules:
    # Every repository on GitHub can get a token, so Kobe needs this match.
    - match: { claim: repository_owner, value: my-org }
      pools: ["ci-*"]
      maxTtl: 2h
      maxConcurrentLeases: 10
