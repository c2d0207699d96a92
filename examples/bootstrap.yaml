# Creates a team's namespace and quota in each new member, before it is Ready.
#   kubectl apply -f examples/bootstrap.yaml
#   kubectl -n kobe-system patch clusterpool ci-small --type=merge -p '{"spec":{"bootstraps":[{"name":"team-setup","params":{"team":"shop"}}]}}'
#   kobe with-lease ci-small --fresh -- kubectl -n shop get resourcequota limits
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: BootstrapConfig
metadata:
  name: team-setup
  namespace: kobe-system
spec:
  files:
    namespace.yaml: |
      apiVersion: v1
      kind: Namespace
      metadata:
        name: "{{team}}"
    quota.yaml: |
      apiVersion: v1
      kind: ResourceQuota
      metadata:
        name: limits
        namespace: "{{team}}"
      spec:
        hard:
          pods: "50"
