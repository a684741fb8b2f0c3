{{- $rbac := .Values.auth.rbac }}
{{- if and $rbac.create (not $rbac.existingSecret) }}
{{- $name := include "etcd-swift.fullname" . }}
{{- $password := $rbac.rootPassword | default "" | b64enc | default (lookup "v1" "Secret" .Release.Namespace $name | dig "data" "etcd-root-password" "") }}
{{- if not $password }}
{{- if or .Values.startFromSnapshot.enabled (lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-0" $name)) }}
{{- fail "data that exists keeps its root password, so the chart cannot draw one: give it in auth.rbac.rootPassword or auth.rbac.existingSecret" }}
{{- end }}
{{- $password = randAlphaNum 32 | b64enc }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  {{- /* The volumes outlast the release, and their data is of no use without the password. */}}
  {{- include "etcd-swift.metadata" (dict "root" . "component" "etcd" "annotations" (dict "helm.sh/resource-policy" "keep")) | nindent 2 }}
type: Opaque
data:
  etcd-root-password: {{ quote $password }}
{{- end }}
