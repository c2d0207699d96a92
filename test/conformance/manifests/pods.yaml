apiVersion: v1
kind: Pod
metadata:
  name: web
  labels: { app: web }
  annotations: { prometheus.io/scrape: "true" }
  ownerReferences: [{ apiVersion: apps/v1, kind: ReplicaSet, name: web, uid: "1234", controller: true }]
  finalizers: [example.com/cleanup]
spec:
  serviceAccountName: web
  restartPolicy: Always
  terminationGracePeriodSeconds: 30
  activeDeadlineSeconds: 600
  imagePullSecrets: [{ name: registry }]
  initContainers:
    - { name: migrate, image: "web:1", command: [migrate] }
    - { name: proxy, image: "proxy:1", restartPolicy: Always, readinessProbe: { grpc: { port: 9000 } } }
  containers:
    - name: web
      image: web:1
      imagePullPolicy: IfNotPresent
      terminationMessagePolicy: FallbackToLogsOnError
      ports:
        [{ name: http, containerPort: 8080, protocol: TCP }, { containerPort: 9090, hostPort: 9090, hostIP: 127.0.0.1 }]
      resources:
        requests: { cpu: 100m, memory: 128Mi, example.com/gpu: "1" }
        limits: { memory: 256Mi, ephemeral-storage: 1Gi, example.com/gpu: "1", hugepages-2Mi: 4Mi }
      resizePolicy: [{ resourceName: memory, restartPolicy: RestartContainer }]
      livenessProbe:
        httpGet: { path: /healthz, port: http, scheme: HTTP, httpHeaders: [{ name: X-Probe, value: live }] }
        initialDelaySeconds: 5
        successThreshold: 1
        terminationGracePeriodSeconds: 10
      readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 5, timeoutSeconds: 2 }
      startupProbe: { exec: { command: [check] }, failureThreshold: 30 }
      lifecycle: { postStart: { httpGet: { port: 8080 } }, preStop: { sleep: { seconds: 5 } } }
---
apiVersion: v1
kind: Pod
metadata: { name: environment }
spec:
  containers:
    - name: app
      image: app:1
      env:
        - { name: LEVEL, value: info }
        - { name: POD, valueFrom: { fieldRef: { apiVersion: v1, fieldPath: metadata.name } } }
        - { name: APP, valueFrom: { fieldRef: { fieldPath: "metadata.labels['app']" } } }
        - { name: IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
        - { name: GOMEMLIMIT, valueFrom: { resourceFieldRef: { resource: limits.memory, divisor: 1Mi } } }
        - { name: GOMAXPROCS, valueFrom: { resourceFieldRef: { resource: limits.cpu, divisor: "1" } } }
        - { name: URL, valueFrom: { configMapKeyRef: { name: settings, key: url } } }
        - { name: PASSWORD, valueFrom: { secretKeyRef: { name: database, key: password, optional: true } } }
      envFrom: [{ prefix: APP_, configMapRef: { name: settings } }, { secretRef: { name: database } }]
---
apiVersion: v1
kind: Pod
metadata: { name: mounts }
spec:
  containers:
    - name: app
      image: app:1
      volumeMounts:
        - { name: cache, mountPath: /cache, subPath: app, readOnly: true, recursiveReadOnly: IfPossible }
        - { name: logs, mountPath: /logs, subPathExpr: $(POD), mountPropagation: HostToContainer }
      volumeDevices: [{ name: disk, devicePath: /dev/data }]
  volumes:
    - { name: cache, emptyDir: { medium: Memory, sizeLimit: 64Mi } }
    - { name: logs, hostPath: { path: /var/log, type: Directory } }
    - { name: disk, persistentVolumeClaim: { claimName: disk } }
---
apiVersion: v1
kind: Pod
metadata: { name: volumes }
spec:
  serviceAccountName: app
  containers: [{ name: app, image: "app:1" }]
  volumes:
    - {
        name: settings,
        configMap: { name: settings, defaultMode: 420, items: [{ key: url, path: url.txt, mode: 256 }] },
      }
    - { name: tls, secret: { secretName: tls, defaultMode: 256, items: [{ key: tls.crt, path: cert.pem }] } }
    - { name: shared, nfs: { server: nfs.example.com, path: /exports } }
    - { name: vault, csi: { driver: secrets-store.csi.k8s.io, nodePublishSecretRef: { name: vault } } }
    - name: info
      downwardAPI:
        items:
          - { path: labels, fieldRef: { fieldPath: metadata.labels } }
          - { path: cpu, resourceFieldRef: { containerName: app, resource: limits.cpu } }
    - name: token
      projected:
        defaultMode: 420
        sources:
          - serviceAccountToken: { path: token, audience: vault, expirationSeconds: 3600 }
          - configMap: { name: root-ca, items: [{ key: ca.crt, path: ca.crt }] }
          - secret: { name: extra }
          - downwardAPI: { items: [{ path: namespace, fieldRef: { fieldPath: metadata.namespace } }] }
    - name: scratch
      ephemeral:
        volumeClaimTemplate:
          spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: placement }
spec:
  containers: [{ name: app, image: "app:1" }]
  schedulerName: default-scheduler
  nodeSelector: { kubernetes.io/os: linux }
  schedulingGates: [{ name: example.com/quota }]
  readinessGates: [{ conditionType: example.com/registered }]
  tolerations:
    - { key: dedicated, operator: Equal, value: web, effect: NoSchedule }
    - { key: maintenance, operator: Exists, effect: NoExecute, tolerationSeconds: 60 }
  topologySpreadConstraints:
    - maxSkew: 1
      minDomains: 2
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: DoNotSchedule
      nodeTaintsPolicy: Honor
      nodeAffinityPolicy: Ignore
      labelSelector: { matchLabels: { app: web } }
      matchLabelKeys: [pod-template-hash]
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms:
          - matchExpressions:
              [{ key: kubernetes.io/arch, operator: In, values: [amd64] }, { key: cores, operator: Gt, values: ["4"] }]
            matchFields: [{ key: metadata.name, operator: NotIn, values: [node-1] }]
      preferredDuringSchedulingIgnoredDuringExecution:
        - {
            weight: 10,
            preference:
              { matchExpressions: [{ key: spot, operator: DoesNotExist }, { key: disk, operator: In, values: [ssd] }] },
          }
    podAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: topology.kubernetes.io/zone
          namespaces: [cache]
          namespaceSelector: { matchLabels: { team: shop } }
          labelSelector: { matchExpressions: [{ key: app, operator: In, values: [cache] }] }
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - {
            weight: 100,
            podAffinityTerm: { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: web } } },
          }
---
apiVersion: v1
kind: Pod
metadata: { name: hardened }
spec:
  os: { name: linux }
  nodeName: node-1
  hostname: app
  subdomain: shop
  hostPID: false
  shareProcessNamespace: true
  dnsPolicy: None
  dnsConfig: { nameservers: [192.0.2.53], searches: [shop.example.com], options: [{ name: ndots, value: "2" }] }
  hostAliases: [{ ip: 192.0.2.1, hostnames: [database.local] }]
  securityContext:
    runAsUser: 1000
    runAsGroup: 1000
    fsGroup: 1000
    fsGroupChangePolicy: OnRootMismatch
    supplementalGroups: [2000]
    supplementalGroupsPolicy: Strict
    seccompProfile: { type: RuntimeDefault }
    sysctls: [{ name: net.ipv4.ip_unprivileged_port_start, value: "0" }]
  containers:
    - name: app
      image: app:1
      securityContext:
        runAsUser: 1000
        runAsGroup: 1000
        runAsNonRoot: true
        privileged: false
        allowPrivilegeEscalation: false
        procMount: Default
        capabilities: { drop: [ALL], add: [NET_BIND_SERVICE] }
        seccompProfile: { type: Localhost, localhostProfile: profiles/app.json }
        appArmorProfile: { type: RuntimeDefault }
