{{- $rbac := .Values.auth.rbac }}
{{- if and $rbac.create (not $rbac.existingSecret) }}
{{- $name := include "etcd-swift.fullname" . }}
{{- $isDrawnByPod := include "etcd-swift.drawsPassword" . }}
{{- $present := lookup "v1" "Secret" .Release.Namespace $name }}
{{- /* An upgrade from another chart deletes that chart's Secret. */}}
{{- $isDeleted := and $isDrawnByPod .Release.IsUpgrade (ne (dig "metadata" "annotations" "helm.sh/resource-policy" "" $present) "keep") }}
{{- $stored := dig "data" "etcd-root-password" "" $present }}
{{- $password := $rbac.rootPassword | default "" | b64enc | default $stored }}
{{- $members := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $record := lookup "v1" "ConfigMap" .Release.Namespace (print $name "-cluster") }}
{{- $hasGenerated := contains "POD_SECRET" (toJson $members) }}
{{- $isOnlyInPods := and $hasGenerated (not $stored) (dig "data" "has-root-password" "" $record) (dig "status" "readyReplicas" 0 $members) }}
{{- if and $rbac.rootPassword $isOnlyInPods }}
{{- $advice := "delete one pod, which recreates the Secret, and repeat the upgrade" }}
{{- fail (printf "the Secret %s was deleted, so only the running pods know the generated root password: %s" $name $advice) }}
{{- end }}
{{- if not $password }}
{{- $hasClaim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-0" $name) }}
{{- $cluster := dig "data" "cluster" "" $record }}
{{- /* A failed install leaves empty claims, and an upgrade may be enabling authentication. In those cases the pod decides, which sees the data. */}}
{{- $isDecidedByPod := and $isDrawnByPod (or $members (not $cluster)) }}
{{- if or .Values.startFromSnapshot.enabled (and $hasClaim (not $isDecidedByPod)) }}
{{- fail "data that exists keeps its root password, so the chart cannot generate one: give it in auth.rbac.rootPassword or auth.rbac.existingSecret" }}
{{- end }}
{{- end }}
{{- /* A release without the Role has the Secret in its manifest. Helm 3 can roll back to that release only if this one has it too. */}}
{{- $wasRendered := and $members (not (contains "ETCD_JOIN_STATEFUL_SET" (toJson $members.spec))) }}
{{- if or (not $isDrawnByPod) (and $password (or $isDeleted $wasRendered)) }}
apiVersion: v1
kind: Secret
metadata:
  {{- /* The volumes outlast the release, and their data is of no use without the password. */}}
  {{- $annotations := include "etcd-swift.kept" . | fromYaml }}
  {{- if $rbac.rootPassword }}{{ $_ := set $annotations "etcd-swift/password-revision" (include "etcd-swift.passwordRevision" .) }}{{ end }}
  {{- include "etcd-swift.metadata" (dict "root" . "component" "etcd" "annotations" $annotations) | nindent 2 }}
type: Opaque
data:
  etcd-root-password: {{ $password | default (randAlphaNum 32 | b64enc) | quote }}
  {{- /* A password that is replaced is kept here, unless the pods have recorded it or have no Role. The pods use it to give root the new password. */}}
  {{- $previous := dig "data" "previous-root-passwords" "" $present | b64dec | splitList "\n" }}
  {{- $isOnlyCopy := and (not $wasRendered) (ne $stored (dig "data" "applied-root-password" "" $present)) }}
  {{- if and $isOnlyCopy (ne $stored $password) }}{{ $previous = append $previous (b64dec $stored) }}{{ end }}
  {{- with compact $previous | uniq }}
  previous-root-passwords: {{ join "\n" . | b64enc | quote }}
  {{- end }}
{{- end }}
{{- end }}
