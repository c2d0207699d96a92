apiVersion: batch/v1
kind: Job
metadata:
  name: migrate
  annotations: { helm.sh/hook: "pre-install,pre-upgrade,pre-delete" }
spec:
  backoffLimit: 0
  template:
    metadata:
      annotations: { sim.kobe.kunobi.ninja/exit-code: "{{ .Values.migrationExitCode }}" }
    spec: { restartPolicy: Never, containers: [{ name: main, image: migrate }] }
---
apiVersion: v1
kind: Pod
metadata:
  name: smoke
  annotations: { helm.sh/hook: test }
spec: { restartPolicy: Never, containers: [{ name: main, image: smoke }] }
