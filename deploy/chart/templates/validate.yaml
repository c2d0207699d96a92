{{/* Values that contradict each other, or would have no effect. */}}
{{- with .Values }}
{{- if and (not .publicUrl) (or .ingress.enabled (eq .service.type "NodePort") (ne .tls.source "kobe")) }}
  {{- fail "publicUrl is required with an Ingress, a NodePort, or a tls.source other than kobe. Set it to the address that clients use" }}
{{- end }}
{{- if and .ingress.enabled (include "kobe.publicHostIsIp" $) }}
  {{- fail "an Ingress needs a host name in publicUrl, not an IP address" }}
{{- end }}
{{- if and (.gateway).name (or (not .publicUrl) (include "kobe.publicHostIsIp" $)) }}
  {{- fail "gateway.name needs a publicUrl with a host name. Set it to the address that clients use" }}
{{- end }}
{{- if and (not (.gateway).name) (or (.gateway).namespace (.gateway).sectionName) }}
  {{- fail "gateway.namespace and gateway.sectionName need gateway.name" }}
{{- end }}
{{- if eq (eq .tls.source "secret") (empty .tls.secretName) }}
  {{- fail "tls.source=secret and tls.secretName must be set together" }}
{{- end }}
{{- if eq (eq .tls.source "certManager") (empty .tls.issuerRef.name) }}
  {{- fail "tls.source=certManager and tls.issuerRef.name must be set together" }}
{{- end }}
{{- if and .service.nodePort (eq .service.type "ClusterIP") }}
  {{- fail "service.nodePort needs service.type NodePort or LoadBalancer" }}
{{- end }}
{{- if and (or .service.loadBalancerClass .service.loadBalancerSourceRanges) (ne .service.type "LoadBalancer") }}
  {{- fail "service.loadBalancerClass and service.loadBalancerSourceRanges need service.type=LoadBalancer" }}
{{- end }}
{{- if and .rbac.reboot (not .rbac.nodes) }}
  {{- fail "rbac.reboot needs rbac.nodes=true" }}
{{- end }}
{{- if and .rbac.startFirst (not .rbac.nodes) }}
  {{- fail "rbac.startFirst needs rbac.nodes=true" }}
{{- end }}
{{- if and .rbac.makeRoom (not .rbac.nodes) }}
  {{- fail "rbac.makeRoom needs rbac.nodes=true" }}
{{- end }}
{{- if and (.rbac.clusterApi).namespaces (not (.rbac.clusterApi).pools) }}
  {{- fail "rbac.clusterApi.namespaces needs rbac.clusterApi.pools=true" }}
{{- end }}
{{- if and .tests.pool (not .admin.enabled) }}
  {{- fail "tests.pool needs admin.enabled=true, because the test uses that token" }}
{{- end }}
{{- if and (not .diagnostics.s3.url) (values .diagnostics.s3 | compact) }}
  {{- fail "the settings under diagnostics.s3 need diagnostics.s3.url" }}
{{- end }}
{{- range $name := list "syncImage" "ingress" "gateway" "metricsApi" }}
{{- if and (get ($.Values.vkobe | default dict) $name) (not ($.Values.vkobe).enabled) }}
  {{- fail (printf "vkobe.%s needs vkobe.enabled=true" $name) }}
{{- end }}
{{- end }}
{{- if eq .members.namespace $.Release.Namespace }}
  {{- fail "members.namespace must differ from the release's namespace, because members are privileged pods" }}
{{- end }}
{{- end }}

{{/* Helm would refuse too, but with a complaint about the ownership of some object. */}}
{{- $owner := lookup "rbac.authorization.k8s.io/v1" "ClusterRole" "" "kobe-operator" | dig "metadata" "annotations" dict }}
{{- $name := get $owner "meta.helm.sh/release-name" }}
{{- $namespace := get $owner "meta.helm.sh/release-namespace" }}
{{- if and $name (or (ne $name .Release.Name) (ne $namespace .Release.Namespace)) }}
  {{- fail (printf "Kobe is already installed as release %s in namespace %s; a cluster can have one. Upgrade that release, or uninstall it first" $name $namespace) }}
{{- end }}

{{/* An operator without rights on its members could neither check nor delete them. */}}
{{- $previous := lookup "apps/v1" "Deployment" .Release.Namespace "kobe" | dig "metadata" "annotations" "kobe.kunobi.ninja/member-namespace" "" }}
{{- if and $previous (or (ne $previous .Values.members.namespace) (not .Values.members.enabled)) }}
{{- range (lookup "kobe.kunobi.ninja/v1alpha1" "ClusterInstance" .Release.Namespace "").items }}
{{- if and (eq $previous (dig "status" "createdWith" "backend" "k3s" "namespace" "" .)) (eq "k3s" .status.createdWith.backend.type) }}
  {{- fail (printf "member %s still runs in namespace %s. Delete its pool before you change members.namespace or members.enabled" .metadata.name $previous) }}
{{- end }}
{{- end }}
{{- end }}
{{- if and (not (.Values.vkobe).enabled) (lookup "rbac.authorization.k8s.io/v1" "Role" .Release.Namespace "kobe-vkobe") }}
{{- range (lookup "kobe.kunobi.ninja/v1alpha1" "ClusterInstance" .Release.Namespace "").items }}
{{- if eq "vkobe" (dig "status" "createdWith" "backend" "type" "" .) }}
  {{- fail (printf "vkobe member %s still runs. Set vkobe.enabled=true, or delete its pool first" .metadata.name) }}
{{- end }}
{{- end }}
{{- end }}
