{{/* A member's init container, if it needs one. It draws the root password, and lets the member write files of the bitnami chart. */}}
{{- define "etcd-swift.prepare" -}}
{{- $security := .Values.containerSecurityContext }}
{{- $pod := .Values.podSecurityContext }}
{{- /* Where the users are chosen by hand or by the platform, user 1001 may be forbidden. */}}
{{- $hasDefaultUsers := and $pod.enabled (eq (int $pod.fsGroup) 65532) (eq (int $security.runAsUser) 65532) }}
{{- $sharesFiles := and .Values.persistence.enabled $hasDefaultUsers }}
{{- $drawsPassword := include "etcd-swift.drawsPassword" . }}
{{- if or $sharesFiles $drawsPassword }}
{{- $container := include "etcd-swift.container" . | fromYaml }}
{{- if $sharesFiles }}{{ $container = merge (dict "securityContext" (dict "runAsUser" 1001 "runAsGroup" 65532)) $container }}{{ end -}}
name: prepare
{{ toYaml $container }}
# An earlier image does not know the task, and only prints its version.
command: [/usr/local/bin/etcd, --version]
env:
  - {name: POD_ETCD_TASK, value: prepare}
  {{- if $sharesFiles }}
  - {name: POD_VOLUME, value: /etcd-data}
  {{- end }}
  {{- if $drawsPassword }}
  {{- $secret := include "etcd-swift.fullname" . | quote }}
  - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
  - {name: POD_RELEASE, value: {{ quote .Release.Name }}}
  - {name: POD_SECRET, value: {{ $secret }}}
  - {name: POD_PASSWORD, valueFrom: {secretKeyRef: {name: {{ $secret }}, key: etcd-root-password, optional: true}}}
  {{- end }}
terminationMessagePolicy: FallbackToLogsOnError
resources: {{ .Values.resources | default dict | toJson }}
volumeMounts:
  - {name: data, mountPath: /etcd-data}
{{- end }}
{{- end }}
