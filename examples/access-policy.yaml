# The ServiceAccount `runner` may lease from the pools whose names start with ci-.
#   kubectl apply -f examples/access-policy.yaml
#   export KOBE_TOKEN="$(kubectl create token runner --namespace kobe-system --audience kobe)"
#   kobe with-lease ci-small -- kubectl get namespaces
apiVersion: v1
kind: ServiceAccount
metadata:
  name: runner
  namespace: kobe-system
---
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: AccessPolicy
metadata:
  name: runners
  namespace: kobe-system
spec:
  auth:
    serviceAccount:
      name: runner
      namespace: kobe-system
  rules:
    - pools:
        - ci-*
      maxTtl: 2h
      maxConcurrentLeases: 5
      maxExtensions: 2
