{{- if .Values.pdb.create }}
{{- $field := empty .Values.pdb.minAvailable | ternary "maxUnavailable" "minAvailable" }}
{{- $value := get .Values.pdb $field }}
{{- if eq (toString $value) "" }}{{ $value = 1 }}{{ end }}
{{- if not (hasSuffix "%" (toString $value)) }}{{ $value = int $value }}{{ end }}
{{- $count := int .Values.replicaCount }}
{{- /* Kubernetes rounds a percentage up. */}}
{{- $pods := kindIs "string" $value | ternary (div (add (mul (trimSuffix "%" (toString $value)) $count) 99) 100) $value }}
{{- $left := eq $field "minAvailable" | ternary $pods (sub $count $pods) }}
{{- if and (gt $count 2) (le (mul 2 $left) $count) }}
{{- fail (printf "pdb.%s: %v lets a drain leave %d of %d members, which is no majority" $field $value (max 0 $left) $count) }}
{{- end }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "etcd-swift.metadata" (dict "root" . "component" "etcd") | nindent 2 }}
spec:
  {{ $field }}: {{ toJson $value }}
  selector:
    matchLabels:
      {{- include "etcd-swift.selector" (list . "etcd") | nindent 6 }}
{{- end }}
