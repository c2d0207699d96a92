{{- with (.Values.gateway).name }}
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: kobe
  {{- include "kobe.metadata" $ | nindent 2 }}
spec:
  parentRefs:
    - name: {{ quote . }}
      namespace: {{ $.Values.gateway.namespace | default $.Release.Namespace | quote }}
      {{- with $.Values.gateway.sectionName }}
      sectionName: {{ quote . }}
      {{- end }}
  hostnames: [{{ include "kobe.publicHost" $ | quote }}]
  rules:
    - matches: [{path: {type: PathPrefix, value: /}}]
      backendRefs: [{name: kobe, port: {{ $.Values.service.port }}}]
      {{- if ne (toString $.Values.gateway.timeouts) "false" }}
      # Watches and exec sessions of leased clusters pass through.
      timeouts: {request: 0s}
      {{- end }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata:
  name: kobe
  {{- include "kobe.metadata" $ | nindent 2 }}
spec:
  targetRefs: [{group: "", kind: Service, name: kobe, sectionName: https}]
  validation:
    hostname: kobe.{{ $.Release.Namespace }}.svc
    caCertificateRefs: [{group: "", kind: ConfigMap, name: kobe-client}]
{{- end }}
