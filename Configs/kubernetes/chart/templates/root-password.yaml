{{- $rbac := .Values.auth.rbac }}
{{- if and $rbac.create (not $rbac.existingSecret) }}
{{- $name := include "etcd-swift.fullname" . }}
{{- $isDrawnByPod := include "etcd-swift.drawsPassword" . }}
{{- $present := lookup "v1" "Secret" .Release.Namespace $name }}
{{- /* An upgrade from another chart deletes that chart's Secret. */}}
{{- $isDeleted := and $isDrawnByPod .Release.IsUpgrade (ne (dig "metadata" "annotations" "helm.sh/resource-policy" "" $present) "keep") }}
{{- $password := $rbac.rootPassword | default "" | b64enc | default (dig "data" "etcd-root-password" "" $present) }}
{{- if not $password }}
{{- $hasClaim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-0" $name) }}
{{- /* Then logins are being turned on, or no pod has started yet. */}}
{{- $isInstalled := and $isDrawnByPod (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) }}
{{- if or .Values.startFromSnapshot.enabled (and $hasClaim (not $isInstalled)) }}
{{- fail "data that exists keeps its root password, so the chart cannot draw one: give it in auth.rbac.rootPassword or auth.rbac.existingSecret" }}
{{- end }}
{{- end }}
{{- if or (not $isDrawnByPod) (and $password $isDeleted) }}
apiVersion: v1
kind: Secret
metadata:
  {{- /* The volumes outlast the release, and their data is of no use without the password. */}}
  {{- include "etcd-swift.metadata" (dict "root" . "component" "etcd" "annotations" (include "etcd-swift.kept" . | fromYaml)) | nindent 2 }}
type: Opaque
data:
  etcd-root-password: {{ $password | default (randAlphaNum 32 | b64enc) | quote }}
{{- end }}
{{- end }}
