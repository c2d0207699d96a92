# Jobs of GitLab CI in the group my-group may lease from the pools whose names start with ci-.
# Put in the path of your group; each subgroup needs a rule of its own. For your own GitLab, change the issuer too.
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: AccessPolicy
metadata:
  name: gitlab
  namespace: kobe-system
spec:
  auth:
    oidc:
      issuer: https://gitlab.com
      audience: [kobe]
  # The jobs of one project share a quota, and see each other's leases.
  identity: "{project_path}"
  rules:
    # Every project on GitLab.com can get a token, so Kobe needs this match.
    - match: { claim: namespace_path, value: my-group }
      pools: ["ci-*"]
      maxTtl: 2h
      maxConcurrentLeases: 10
