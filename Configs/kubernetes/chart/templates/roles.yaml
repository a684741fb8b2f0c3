{{- /* Each right is for named objects, except that to report an event. Takes `root`, `component`, `suffix`, `account` and `rules`. */}}
{{- define "etcd-swift.role" }}
{{- $name := include "etcd-swift.fullname" .root }}
{{- if not (.root.Values.rbac).useExisting }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "etcd-swift.metadata" . | nindent 2 }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ quote $name }}], verbs: [get]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}-cluster], verbs: [get, create, patch]}
  {{- .rules | indent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "etcd-swift.metadata" . | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ print $name .suffix | quote }}}
subjects: [{kind: ServiceAccount, name: {{ quote .account }}, namespace: {{ quote .root.Release.Namespace }}}]
{{- end }}
{{- end }}

{{- define "etcd-swift.memberRules" }}
{{- $name := include "etcd-swift.fullname" . }}
{{- $pods := list }}
{{- range until 9 }}{{ $pods = append $pods (printf "%s-%d" $name .) }}{{ end }}
- {apiGroups: [""], resources: [pods], resourceNames: [{{ join ", " $pods }}], verbs: [get]}
- {apiGroups: [""], resources: [persistentvolumeclaims], resourceNames: [data-{{ join ", data-" $pods }}], verbs: [get, patch]}
- {apiGroups: [""], resources: [events], verbs: [create]}
{{- with include "etcd-swift.peerSecret" . }}
- {apiGroups: [""], resources: [secrets], resourceNames: [{{ quote . }}], verbs: [get, create, patch]}
{{- end }}
{{- if include "etcd-swift.drawsPassword" . }}
- {apiGroups: [""], resources: [secrets], resourceNames: [{{ quote $name }}], verbs: [create, patch]}
{{- else if .Values.auth.rbac.rootPassword }}
- {apiGroups: [""], resources: [secrets], resourceNames: [{{ quote $name }}], verbs: [patch]}
{{- end }}
{{- end }}

{{- if include "etcd-swift.hasRole" . }}
{{- $account := include "etcd-swift.serviceAccount" . }}
{{- include "etcd-swift.role" (dict "root" . "component" "etcd" "suffix" "" "account" $account "rules" (include "etcd-swift.memberRules" .)) }}
{{- $own := .Values.serviceAccount | default dict }}
{{- if ne (toString $own.create) "false" }}
---
apiVersion: v1
kind: ServiceAccount
{{- $metadata := include "etcd-swift.metadata" (dict "root" . "component" "etcd" "annotations" $own.annotations "labels" $own.labels) | fromYaml }}
metadata: {{ set $metadata "name" $account | toJson }}
{{- end }}
{{- end }}

{{- if include "etcd-swift.backupSettings" . }}
{{- $backup := dict "root" . "component" "backup" "suffix" "-backup" "account" (include "etcd-swift.backupServiceAccount" .) "rules" "" }}
{{- include "etcd-swift.role" $backup }}
{{- if not .Values.backup.serviceAccountName }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "etcd-swift.metadata" $backup | nindent 2 }}
{{- end }}
{{- end }}
