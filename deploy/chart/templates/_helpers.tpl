{{/* Object names are fixed: a cluster has one release, and the operator finds them by name (src/operator/tls/stateless/names.ts). */}}

{{- define "kobe.labels" -}}
app.kubernetes.io/name: kobe
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{- define "kobe.selector" -}}
app.kubernetes.io/name: kobe
app.kubernetes.io/component: operator
{{- end }}

{{- define "kobe.metadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels: {{- include "kobe.labels" . | nindent 2 }}
{{- end }}

{{/* Argo CD honours Helm's annotation when an Application is deleted, but not when it prunes. */}}
{{- define "kobe.keep" -}}
helm.sh/resource-policy: keep
argocd.argoproj.io/sync-options: Prune=false,Delete=false
{{- end }}

{{- define "kobe.image" -}}
{{- $image := .Values.image -}}
{{- $repository := required "image.repository is required. No Kobe image is published: build the Dockerfile, push it to your registry, and pass --set image.repository=<registry>/kobe" $image.repository -}}
{{- $tag := kindIs "float64" $image.tag | ternary (int64 $image.tag) $image.tag | default .Chart.AppVersion -}}
{{ $repository }}:{{ $tag }}{{ with $image.digest }}@{{ . }}{{ end }}
{{- end }}

{{- define "kobe.container" -}}
image: {{ include "kobe.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
resources: {{- toYaml .Values.resources | nindent 2 }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end }}

{{- define "kobe.pod" -}}
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- range $key, $value := pick .Values "imagePullSecrets" "priorityClassName" "nodeSelector" "tolerations" }}
{{- if $value }}
{{ dict $key $value | toYaml }}
{{- end }}
{{- end }}
{{- end }}

{{- define "kobe.publicHost" -}}
{{ (urlParse .Values.publicUrl).hostname | lower }}
{{- end }}

{{/* Not empty if the host of publicUrl is an IP address. */}}
{{- define "kobe.publicHostIsIp" -}}
{{ include "kobe.publicHost" . | regexFind "^[0-9.]+$|:" }}
{{- end }}

{{/* The Secret with the certificate for publicUrl; empty if it is offloaded. */}}
{{- define "kobe.tlsSecret" -}}
{{ get (dict "kobe" "kobe-ingress-tls" "secret" .Values.tls.secretName "certManager" "kobe-public-tls") .Values.tls.source }}
{{- end }}

{{- define "kobe.clientNamespaces" -}}
{{ without .Values.clientNamespaces .Release.Namespace | uniq | join "," }}
{{- end }}

{{/* Not empty if Traefik may serve the Ingress. */}}
{{- define "kobe.withTraefik" -}}
{{ if and .Values.ingress.enabled (.Capabilities.APIVersions.Has "traefik.io/v1alpha1/ServersTransport") }}true{{ end }}
{{- end }}

{{/* Is not empty if anybody may read /metrics. `helm upgrade --reuse-values` leaves out values that the previous chart lacked. */}}
{{- define "kobe.metricsAreOpen" -}}
{{- if eq (toString (.Values.metrics).auth) "false" }}true{{ end }}
{{- end }}
