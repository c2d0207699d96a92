# The holders of these keys log in with `kobe login --ssh`. Add the line of each person's id_ed25519.pub.
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: AccessPolicy
metadata:
  name: ssh-keys
  namespace: kobe-system
spec:
  auth:
    ssh:
      authorizedKeys: []
  # Keys with the same comment are the same person, so replace a comment such as ubuntu@laptop with the person's name.
  identity: "{comment}"
  rules:
    - pools: ["*"]
      maxTtl: 8h
      maxConcurrentLeases: 3
