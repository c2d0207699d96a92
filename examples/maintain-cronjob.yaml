# Patches the workers every night, from inside the cluster. Apply deploy/rbac/maintain.yaml first, and create the Secret:
#
#   kubectl -n kobe-maintain create secret generic ssh --from-file=key=id_ed25519 --from-file=known_hosts
#
# Kobe's image has no ssh. Build one that has, with a Dockerfile such as this:
#
#   FROM registry.example.com/kobe
#   USER 0
#   RUN apk add --no-cache openssh-client && adduser -D -u 65532 kobe
#   USER 65532:65532
apiVersion: v1
kind: ConfigMap
metadata: { name: patch, namespace: kobe-maintain }
data:
  patch.sh: |
    exec ssh -i /ssh/key -o UserKnownHostsFile=/ssh/known_hosts -o ServerAliveInterval=15 \
      "root@$KOBE_NODE_ADDRESS" 'dnf -y upgrade && systemctl reboot'
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: patch-nodes, namespace: kobe-maintain }
spec:
  schedule: "0 2 * * *"
  timeZone: Europe/Berlin
  # A night that has been missed must not be made up for during the day.
  startingDeadlineSeconds: 1800
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # The next night continues the run. A retry would get three more hours from --until.
      backoffLimit: 0
      template:
        spec:
          serviceAccountName: kobe-maintain
          restartPolicy: Never
          securityContext: { runAsNonRoot: true, fsGroup: 65532, seccompProfile: { type: RuntimeDefault } }
          containers:
            - name: kobe
              image: registry.example.com/kobe-with-ssh
              args:
                - node
                - maintain
                - --scheduled
                - --yes
                - --reboots
                - --older-than=30d
                - --max-failed=2
                - --until=3h
                - --reason=nightly patching
                - --
                - sh
                - /patch/patch.sh
                - "{node}"
              env:
                # Kobe leaves out the node that it runs on. A night on which the pod lands elsewhere patches that node.
                - { name: KOBE_NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
              resources: { requests: { cpu: 100m, memory: 256Mi } }
              securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
              volumeMounts:
                - { name: patch, mountPath: /patch }
                - { name: ssh, mountPath: /ssh }
          volumes:
            - { name: patch, configMap: { name: patch } }
            # The mode is 0440, so that only the pod's group may read the key.
            - { name: ssh, secret: { secretName: ssh, defaultMode: 288 } }
