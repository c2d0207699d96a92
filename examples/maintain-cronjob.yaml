# Patches the workers every night, from inside the cluster. Apply deploy/rbac/maintain.yaml first, and create the Secrets:
#
#   kubectl -n kobe-maintain create secret generic ssh --from-file=key=id_ed25519 --from-file=known_hosts
#   kubectl -n kobe-maintain create secret generic notify --from-file=SLACK_URL --from-file=PING_URL
#
# SLACK_URL is an incoming webhook. PING_URL belongs to a service that alerts you when it has not been called for a night.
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
  # Avoid 02:00, which daylight saving time skips on one night and repeats on another.
  schedule: "0 3 * * *"
  timeZone: Europe/Berlin
  startingDeadlineSeconds: 1800
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # Kobe exits with 15 when only its own node is left, and the second pod patches that one from elsewhere. After any
      # other failure, the next night continues the run.
      backoffLimit: 1
      podFailurePolicy:
        rules:
          - { action: FailJob, onExitCodes: { operator: NotIn, values: [15] } }
      # A pod that cannot start must not keep the later nights from beginning. This leaves the last command time to finish.
      activeDeadlineSeconds: 21600
      template:
        metadata:
          # An eviction during a command would leave its outcome unknown, and that node cordoned until the next night.
          annotations:
            cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
            karpenter.sh/do-not-disrupt: "true"
        spec:
          serviceAccountName: kobe-maintain
          priorityClassName: kobe-maintain
          restartPolicy: Never
          securityContext: { runAsNonRoot: true, fsGroup: 65532, seccompProfile: { type: RuntimeDefault } }
          containers:
            - name: kobe
              image: registry.example.com/kobe-with-ssh
              args:
                - node
                - maintain
                - --change=os-updates
                - --scheduled
                - --yes
                - --reboots
                - --older-than=30d
                - --max-failed=2
                - --window=03:00-06:00 Europe/Berlin
                - --cluster-name=prod
                - --notify=slack=env:SLACK_URL
                - --notify=heartbeat=env:PING_URL
                - --reason=nightly patching
                - --
                - sh
                - /patch/patch.sh
                - "{node}"
              envFrom: [{ secretRef: { name: notify } }]
              env:
                # Kobe leaves out the node that it runs on, and hands it to the Job's next pod.
                - { name: KOBE_HAND_OVER, value: "true" }
                - { name: KOBE_NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
              # This is enough for 200 nodes with 30 pods each. Request 640Mi and 500m for 1,000 nodes, and 768Mi and a core for 2,000.
              resources: { requests: { cpu: 100m, memory: 384Mi } }
              securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
              volumeMounts:
                - { name: patch, mountPath: /patch }
                - { name: ssh, mountPath: /ssh }
          volumes:
            - { name: patch, configMap: { name: patch } }
            # The mode is 0440, so that only the pod's group may read the key.
            - { name: ssh, secret: { secretName: ssh, defaultMode: 288 } }
---
# A pod that Kobe has evicted must not preempt Kobe's own. Give it a higher value than your workloads have.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: { name: kobe-maintain }
value: 1000000000
preemptionPolicy: Never
