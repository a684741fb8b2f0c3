{{- /* The pods make their record themselves, so that it outlasts the release as the volumes do. Without volumes it ends with the release. */}}
{{- if and (include "etcd-swift.hasRole" .) (not .Values.persistence.enabled) }}
{{- $present := lookup "v1" "ConfigMap" .Release.Namespace (print (include "etcd-swift.fullname" .) "-cluster") }}
{{- if or (not $present) (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $present) }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "etcd-swift.metadata" (dict "root" . "component" "etcd" "suffix" "-cluster") | nindent 2 }}
{{- end }}
{{- end }}
