{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: kobe
  {{- include "kobe.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "kobe.selector" . | nindent 6 }}
  policyTypes: [Ingress{{ if .Values.networkPolicy.egress }}, Egress{{ end }}]
  ingress:
    - ports: [{port: 7443}]
      {{- with .Values.networkPolicy.from }}
      from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: kobe, app.kubernetes.io/component: test}
        {{- toYaml . | nindent 8 }}
      {{- end }}
  {{- with .Values.networkPolicy.egress }}
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    {{- /* Some network plugins do not resolve the port names of sidecars, so vkobe's default port is also given by number. */}}
    - ports: [{port: 6443}, {port: 8443}, {port: api}]
      to:
        - namespaceSelector: {}
          podSelector:
            matchLabels: {kobe.kunobi.ninja/role: server}
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
