# The members of the group developers log in with `kobe login`, or on the web page.
# Put in your issuer, and register the public client kobe-cli there, with the redirect URI http://localhost:8329/callback.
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
    - match: { claim: groups, value: developers }
      pools: ["*"]
      maxTtl: 8h
      maxConcurrentLeases: 3
