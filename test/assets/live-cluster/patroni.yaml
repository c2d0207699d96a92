# Three PostgreSQL members in strict synchronous mode, without a disruption budget, and a writer that logs each acknowledged write.
apiVersion: v1
kind: ServiceAccount
metadata: { name: pg }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: pg }
rules:
  - { apiGroups: [""], resources: [configmaps, pods], verbs: [get, list, watch, create, patch, update, delete] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: pg }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: pg }
subjects: [{ kind: ServiceAccount, name: pg }]
---
apiVersion: v1
kind: Service
metadata: { name: pg-rw }
spec: { selector: { app: pg, role: master }, ports: [{ port: 5432 }] }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: patroni }
data:
  patroni.yaml: |
    scope: pg
    kubernetes: {namespace: default, labels: {app: pg}}
    restapi: {listen: "0.0.0.0:8008"}
    watchdog: {mode: "off"}
    bootstrap:
      dcs: {ttl: 30, loop_wait: 2, retry_timeout: 10, synchronous_mode: true, synchronous_mode_strict: true, synchronous_node_count: 2}
    postgresql:
      listen: "0.0.0.0:5432"
      data_dir: /data/pg
      pgpass: /data/pgpass
      basebackup: {checkpoint: fast}
      authentication: {superuser: {username: postgres}, replication: {username: replicator, password: test}}
      parameters: {unix_socket_directories: /data, shared_buffers: 16MB, jit: "off"}
      pg_hba: [local all all trust, host all all all trust, host replication all all trust]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: pg }
spec:
  replicas: 3
  selector: { matchLabels: { app: pg } }
  template:
    metadata: { labels: { app: pg, cluster-name: pg } }
    spec:
      serviceAccountName: pg
      volumes: [{ name: config, configMap: { name: patroni } }]
      initContainers:
        - {
            name: owner,
            image: "patroni:test",
            command: [chown, "999:999", /data],
            volumeMounts: [{ name: data, mountPath: /data }],
          }
      containers:
        - name: pg
          image: patroni:test
          command: [patroni, /config/patroni.yaml]
          securityContext: { runAsUser: 999, runAsGroup: 999 }
          env:
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: PATRONI_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: PATRONI_RESTAPI_CONNECT_ADDRESS, value: "$(POD_IP):8008" }
            - { name: PATRONI_POSTGRESQL_CONNECT_ADDRESS, value: "$(POD_IP):5432" }
          readinessProbe:
            { httpGet: { path: /readiness, port: 8008 }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 10 }
          volumeMounts: [{ name: data, mountPath: /data }, { name: config, mountPath: /config }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], storageClassName: local, resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: writer }
spec:
  nodeName: node1
  terminationGracePeriodSeconds: 1
  containers:
    - name: writer
      image: patroni:test
      command:
        - python3
        - -uc
        - |
          import itertools, time, psycopg2
          connection = None
          for number in itertools.count():
              try:
                  connection = connection or psycopg2.connect(host="pg-rw", user="postgres", connect_timeout=2, tcp_user_timeout=3000)
                  with connection, connection.cursor() as cursor:
                      cursor.execute("create table if not exists writes (id int); insert into writes values (%s)", [number])
                  print("acknowledged", number)
              except psycopg2.Error:
                  print("failed", number)
                  connection = None
              time.sleep(0.2)
