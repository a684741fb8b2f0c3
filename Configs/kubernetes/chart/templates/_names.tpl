{{/* Names, labels and addresses. They are those of the bitnami chart, so that clients, certificates and volumes of it still fit. */}}

{{- define "etcd-swift.name" -}}
{{ .Values.nameOverride | default "etcd" }}
{{- end }}

{{/*
A release's name may have dots and begin with a digit, and that of a Service may not. Kubernetes starts no pod of a StatefulSet whose name has more
than 52 characters. A name that has to be changed ends in a hash, so that two releases never get the same one.
*/}}
{{- define "etcd-swift.fullname" -}}
{{- $name := include "etcd-swift.name" . }}
{{- $wanted := .Values.fullnameOverride | default (contains $name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $name)) }}
{{- if regexMatch "^[a-z][-a-z0-9]{0,51}$" $wanted }}
{{- $wanted }}
{{- else }}
{{- $prefix := regexMatch "^[a-z]" $wanted | ternary "" "etcd-" }}
{{- printf "%s-%s" (print $prefix $wanted | replace "." "-" | trunc 43) (sha256sum $wanted | trunc 8) }}
{{- end }}
{{- end }}

{{/* The pod supplies the namespace, so that objects which are restored into another namespace do not point at the original cluster. */}}
{{- define "etcd-swift.domain" -}}
{{ include "etcd-swift.fullname" . }}-headless.$(POD_NAMESPACE).svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* These two take the chart's context and a pod's name. */}}
{{- define "etcd-swift.clientURL" -}}
{{- $ := first . -}}
{{ $.Values.auth.client.secureTransport | ternary "https" "http" }}://{{ last . }}.{{ include "etcd-swift.domain" $ }}:2379
{{- end }}

{{- define "etcd-swift.peerURL" -}}
{{- $ := first . -}}
{{ $.Values.auth.peer.secureTransport | ternary "https" "http" }}://{{ last . }}.{{ include "etcd-swift.domain" $ }}:2380
{{- end }}

{{- define "etcd-swift.firstPeerURL" -}}
{{ include "etcd-swift.peerURL" (list . (print (include "etcd-swift.fullname" .) "-0")) | replace "$(POD_NAMESPACE)" .Release.Namespace }}
{{- end }}

{{/* Takes the chart's context and a component: etcd, backup or restore. */}}
{{- define "etcd-swift.selector" -}}
{{- $ := first . -}}
app.kubernetes.io/name: {{ include "etcd-swift.name" $ | quote }}
app.kubernetes.io/instance: {{ $.Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* Takes `root` and `component`; and `suffix` for the name, `namespace`, `labels` and `annotations` where an object has its own. */}}
{{- define "etcd-swift.metadata" -}}
{{- $own := include "etcd-swift.selector" (list .root .component) | fromYaml }}
{{- $_ := set $own "app.kubernetes.io/managed-by" .root.Release.Service -}}
name: {{ print (include "etcd-swift.fullname" .root) (.suffix | default "") | quote }}
namespace: {{ .namespace | default .root.Release.Namespace | quote }}
labels: {{ merge $own (.labels | default dict) (.root.Values.commonLabels | default dict) | toJson }}
{{- with merge dict (.annotations | default dict) (.root.Values.commonAnnotations | default dict) }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* The annotations of an object that neither an uninstall nor Argo CD may delete. */}}
{{- define "etcd-swift.kept" -}}
helm.sh/resource-policy: keep
argocd.argoproj.io/sync-options: Prune=false,Delete=false
{{- end }}

{{/* Not empty if a member without data founds a cluster unasked. It is alone and has no volume, so there is nothing that it could replace. */}}
{{- define "etcd-swift.isThrowaway" -}}
{{- if and (not .Values.persistence.enabled) (eq (int .Values.replicaCount) 1) }}true{{ end }}
{{- end }}
