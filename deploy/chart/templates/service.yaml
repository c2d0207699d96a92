{{- $service := .Values.service }}
{{- $nodePort := $service.nodePort }}
{{- if and (eq $service.type "NodePort") (not $nodePort) }}
{{- $nodePort = (urlParse .Values.publicUrl).host | regexFind ":[0-9]+$" | trimPrefix ":" }}
{{- end }}
{{- $annotations := dict "kobe.kunobi.ninja/public-url" .Values.publicUrl }}
{{- if eq $service.type "LoadBalancer" }}
{{- /* Kobe cannot keep a quiet `kubectl logs -f` alive. */}}
{{- $_ := set $annotations "service.beta.kubernetes.io/aws-load-balancer-connection-idle-timeout" "3600" }}
{{- $_ := set $annotations "service.beta.kubernetes.io/azure-load-balancer-tcp-idle-timeout" "30" }}
{{- end }}
{{- if include "kobe.withTraefik" . }}
{{- $_ := set $annotations "traefik.ingress.kubernetes.io/service.serverstransport" (print .Release.Namespace "-kobe@kubernetescrd") }}
{{- end }}
apiVersion: v1
kind: Service
metadata:
  name: kobe
  {{- include "kobe.metadata" . | nindent 2 }}
  annotations: {{- mergeOverwrite $annotations (default dict $service.annotations) | toYaml | nindent 4 }}
spec:
  type: {{ $service.type }}
  {{- with $service.loadBalancerClass }}
  loadBalancerClass: {{ quote . }}
  {{- end }}
  {{- with $service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{- toYaml . | nindent 4 }}
  {{- end }}
  selector: {{- include "kobe.selector" . | nindent 4 }}
  ports:
    - name: https
      appProtocol: https
      port: {{ $service.port }}
      targetPort: https
      {{- with $nodePort }}
      nodePort: {{ . }}
      {{- end }}
