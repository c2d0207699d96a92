apiVersion: apps/v1
kind: Deployment
metadata: { name: shop }
spec:
  selector: { matchLabels: { app: shop } }
  template:
    metadata: { labels: { app: shop } }
    spec:
      containers:
        - name: shop
          image: shop:dev
          readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1 }
---
apiVersion: v1
kind: Service
metadata: { name: shop }
spec: { type: NodePort, selector: { app: shop }, ports: [{ port: 80, targetPort: 8080, nodePort: 30080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: peers }
spec: { clusterIP: None, selector: { app: client } }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
data: { colour: green }
---
apiVersion: v1
kind: Secret
metadata: { name: settings }
stringData: { word: sesame }
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: static }
spec: { capacity: { storage: 1Gi }, accessModes: [ReadWriteOnce], hostPath: { path: /var/static } }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: static }
spec: { storageClassName: "", accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: client, labels: { app: client } }
spec:
  hostname: client
  subdomain: peers
  initContainers:
    - name: sidecar
      image: shop:dev
      restartPolicy: Always
      startupProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 }
  containers:
    - name: main
      image: shop:dev
      command: [sh, -c, "wget -qO- http://127.0.0.1:8080 && exec sleep 3600"]
      readinessProbe: { exec: { command: [test, -e, /settings/colour] }, periodSeconds: 1 }
      resources: { limits: { memory: 64Mi } }
      volumeMounts:
        - { name: settings, mountPath: /settings }
        - { name: static, mountPath: /static }
        - { name: node, mountPath: /node }
  volumes:
    - { name: settings, projected: { sources: [configMap: { name: settings }, secret: { name: settings }] } }
    - { name: static, persistentVolumeClaim: { claimName: static } }
    - { name: node, hostPath: { path: /var } }
