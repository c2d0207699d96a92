{{- /* `helm upgrade --reuse-values` leaves out values that the previous chart lacked. */}}
{{- $shutdownSeconds := ternary .Values.shutdownTimeoutSeconds 600 (hasKey .Values "shutdownTimeoutSeconds") | int -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: kobe
  {{- include "kobe.metadata" . | nindent 2 }}
  {{- if .Values.members.enabled }}
  annotations:
    kobe.kunobi.ninja/member-namespace: {{ .Values.members.namespace | quote }}
  {{- end }}
spec:
  replicas: {{ .Values.replicaCount }}
  strategy:
    rollingUpdate:
      maxUnavailable: 0
      maxSurge: 1
  selector:
    matchLabels: {{- include "kobe.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "kobe.selector" . | fromYaml) (include "kobe.labels" . | fromYaml) (default dict .Values.podLabels) | toYaml | nindent 8 }}
      annotations:
        {{- /* Cloud roles are injected when a pod is created. */}}
        checksum/service-account: {{ toJson .Values.serviceAccount | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: kobe-operator
      {{- /* The preStop sleep, the wait for open sessions, and up to 30 s for reconciles in progress. */}}
      terminationGracePeriodSeconds: {{ add $shutdownSeconds 45 }}
      {{- include "kobe.pod" . | nindent 6 }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        {{- with .Values.topologySpreadConstraints }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels: {{- include "kobe.selector" . | nindent 14 }}
        {{- end }}
      containers:
        - name: operator
          {{- include "kobe.container" . | nindent 10 }}
          args:
            - operator
            - --stateless
            - --no-install-crds
            - --namespace={{ .Release.Namespace }}
            - "--listen={{ .Values.listenAddress }}"
            - --log-level={{ .Values.logLevel }}
            {{- with .Values.publicUrl }}
            - {{ print "--public-url=" . | quote }}
            {{- end }}
            {{- if eq .Values.tls.source "offload" }}
            - --tls-offload
            {{- else if ne .Values.tls.source "kobe" }}
            - {{ print "--tls-secret=" (include "kobe.tlsSecret" .) | quote }}
            {{- end }}
            - {{ include "kobe.metricsAreOpen" . | empty | ternary "--metrics-auth" "--no-metrics-auth" }}
            {{- with include "kobe.clientNamespaces" . }}
            - --client-namespaces={{ . }}
            {{- end }}
          env:
            - name: KOBE_NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            - name: KOBE_SHUTDOWN_TIMEOUT_SECONDS
              value: {{ quote $shutdownSeconds }}
            {{- if (.Values.vkobe).enabled }}
            - name: KOBE_SYNC_IMAGE
              value: {{ .Values.vkobe.syncImage | default (include "kobe.image" .) | quote }}
            {{- if .Values.vkobe.allowUnisolated }}
            - name: KOBE_ALLOW_UNISOLATED
              value: "true"
            {{- end }}
            {{- with get (default dict .Values.nodeSelector) "kubernetes.io/arch" }}
            - name: KOBE_SYNC_ARCH
              value: {{ quote . }}
            {{- end }}
            {{- end }}
            {{- if (.Values.velero).enabled }}
            - name: KOBE_VELERO_NAMESPACE
              value: {{ .Values.velero.namespace | default "velero" | quote }}
            - name: KOBE_VELERO_IMAGE
              value: {{ .Values.velero.image | default "" | quote }}
            - name: KOBE_VELERO_PLUGIN_IMAGE
              value: {{ .Values.velero.pluginImage | default "" | quote }}
            {{- end }}
            {{- if not .Values.auditLog.enabled }}
            - name: KOBE_AUDIT_LOG
              value: "off"
            {{- end }}
            {{- range $key, $value := pick .Values.diagnostics.s3 "url" "region" "endpoint" }}
            {{- if $value }}
            - name: KOBE_DIAGNOSTICS_S3_{{ upper $key }}
              value: {{ quote $value }}
            {{- end }}
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with .Values.diagnostics.s3.credentialsSecret }}
          envFrom:
            - secretRef:
                name: {{ quote . }}
          {{- end }}
          ports:
            - name: https
              containerPort: 7443
          startupProbe:
            httpGet: {scheme: HTTPS, port: https, path: /livez}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet: {scheme: HTTPS, port: https, path: /livez}
            timeoutSeconds: 5
            failureThreshold: 6
          {{- /* Neither an outdated CRD nor a minute without the API server should cut off leased clusters. A frozen replica is out in 15 s. */}}
          readinessProbe:
            httpGet: {scheme: HTTPS, port: https, path: "/readyz?exclude=crds&grace=60"}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 3
          {{- /* Keep serving until the Service no longer routes here. */}}
          lifecycle:
            preStop:
              sleep: {seconds: 5}
          {{- with .Values.extraVolumeMounts }}
          volumeMounts: {{- toYaml . | nindent 12 }}
          {{- end }}
      {{- /* The operator writes no file, and an emptyDir would block drains and the cluster autoscaler. */}}
      {{- with .Values.extraVolumes }}
      volumes: {{- toYaml . | nindent 8 }}
      {{- end }}
