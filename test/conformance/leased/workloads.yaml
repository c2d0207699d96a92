# One workload of each kind. They run on a real node that has busybox, too.
apiVersion: v1
kind: List
items:
  - apiVersion: apps/v1
    kind: Deployment
    metadata: { name: web }
    spec:
      replicas: 2
      selector: { matchLabels: { app: web } }
      template:
        metadata: { labels: { app: web } }
        spec: &sleeps
          terminationGracePeriodSeconds: 1
          containers: [{ name: main, image: "busybox:1.35", command: [sleep, "3600"] }]
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: { name: db }
    spec:
      replicas: 2
      selector: { matchLabels: { app: db } }
      template: { metadata: { labels: { app: db } }, spec: *sleeps }
  - apiVersion: apps/v1
    kind: DaemonSet
    metadata: { name: agent }
    spec:
      selector: { matchLabels: { app: agent } }
      template: { metadata: { labels: { app: agent } }, spec: *sleeps }
  - apiVersion: batch/v1
    kind: Job
    metadata: { name: shards }
    spec:
      completionMode: Indexed
      completions: 3
      parallelism: 3
      template: &exits
        spec:
          restartPolicy: Never
          containers: [{ name: main, image: "busybox:1.35", command: ["true"] }]
  - apiVersion: batch/v1
    kind: CronJob
    metadata: { name: tick }
    spec:
      schedule: "@every 2s"
      jobTemplate: { spec: { template: *exits } }
