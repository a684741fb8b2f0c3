{{/* What the pods do by themselves. With --reuse-values, a release of an earlier chart has none of the keys rbac, serviceAccount and recovery. */}}

{{/* Not empty if the pods may call the API server. */}}
{{- define "etcd-swift.hasRole" -}}
{{- if or (.Values.rbac).useExisting (ne (toString (.Values.rbac).create) "false") }}true{{ end }}
{{- end }}

{{/* Not empty if the first pod draws the root password. */}}
{{- define "etcd-swift.drawsPassword" -}}
{{- $rbac := .Values.auth.rbac }}
{{- if and (include "etcd-swift.hasRole" .) $rbac.create (not $rbac.rootPassword) (not $rbac.existingSecret) }}true{{ end }}
{{- end }}

{{/*
The Secret in which the pods share a CA that they generate. Empty if they generate none. The chart then writes peer URLs with http, and each pod
chooses the scheme: `helm template` cannot tell a new cluster from one that has to keep its addresses.
*/}}
{{- define "etcd-swift.peerSecret" -}}
{{- if and (include "etcd-swift.hasRole" .) (not .Values.auth.peer.secureTransport) }}{{ include "etcd-swift.fullname" . }}-peer-identity{{ end }}
{{- end }}

{{- define "etcd-swift.serviceAccount" -}}
{{ (.Values.serviceAccount).name | default (include "etcd-swift.fullname" .) }}
{{- end }}

{{- define "etcd-swift.backupServiceAccount" -}}
{{ .Values.backup.serviceAccountName | default (print (include "etcd-swift.fullname" .) "-backup") }}
{{- end }}

{{/* Not empty if the release writes backups, or is to restore one of another release. */}}
{{- define "etcd-swift.hasBackupPlace" -}}
{{- $backup := .Values.backup }}
{{- $recovery := .Values.recovery | default dict }}
{{- $restores := or $recovery.restore $recovery.lostCluster $recovery.autoRestore }}
{{- if or $backup.enabled (and $restores (or $backup.s3.url $backup.persistence.existingClaim)) }}true{{ end }}
{{- end }}

{{/* The claim with the snapshot file that is to be restored, if there is one. */}}
{{- define "etcd-swift.snapshotClaim" -}}
{{- if (.Values.recovery).restore }}{{ .Values.startFromSnapshot.existingClaim | default "" }}{{ end }}
{{- end }}

{{/* A checksum of the values that decide which backup a restore gets. Empty if the pods have no backups to restore. */}}
{{- define "etcd-swift.backupSettings" -}}
{{- if and (include "etcd-swift.hasRole" .) (or (include "etcd-swift.hasBackupPlace" .) (include "etcd-swift.snapshotClaim" .)) }}
{{- list .Values.backup .Values.startFromSnapshot .Values.recovery | toJson | sha256sum | trunc 16 }}
{{- end }}
{{- end }}

{{/* The annotation of the StatefulSet for each value that names a cluster. */}}
{{- define "etcd-swift.requests" -}}
lostCluster: etcd-swift/lost-cluster
restore: etcd-swift/restore
startEmpty: etcd-swift/start-empty
{{- end }}

{{/* The pods read these on the StatefulSet. A changed template would reach only the first pod of a cluster that is down. */}}
{{- define "etcd-swift.statefulSetAnnotations" -}}
{{- $recovery := .Values.recovery | default dict -}}
etcd-swift/first-peer-url: {{ include "etcd-swift.firstPeerURL" . | quote }}
etcd-swift/labels: {{ (include "etcd-swift.metadata" (dict "root" . "component" "etcd") | fromYaml).labels | toJson | quote }}
{{- range $value, $annotation := include "etcd-swift.requests" . | fromYaml }}
{{- with get $recovery $value }}
{{ $annotation }}: {{ quote . }}
{{- end }}
{{- end }}
{{- with include "etcd-swift.backupSettings" . }}
etcd-swift/backups: {{ quote . }}
etcd-swift/bump-revision: "{{ int64 $.Values.startFromSnapshot.bumpRevision }}"
{{- end }}
{{- if $recovery.autoRestore }}
etcd-swift/without-data: restore
{{- else if include "etcd-swift.isThrowaway" . }}
etcd-swift/without-data: start-empty
{{- end }}
{{- end }}

{{/* The container beside the backups that hands one to the first member. */}}
{{- define "etcd-swift.backupSource" -}}
{{- $source := .Values.startFromSnapshot }}
{{- $hasPlace := include "etcd-swift.hasBackupPlace" . }}
{{- $snapshotClaim := include "etcd-swift.snapshotClaim" . -}}
name: source
{{ include "etcd-swift.container" . }}
command: [/usr/local/bin/etcd, --version]
env:
  - {name: POD_ETCD_TASK, value: backup-source}
  - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
  {{- include "etcd-swift.literalEnv" (dict
    "POD_STATEFUL_SET" (include "etcd-swift.fullname" .)
    "POD_BACKUP_SETTINGS" (include "etcd-swift.backupSettings" .)
    "POD_BACKUP_AT" $source.at
    "POD_BACKUP_CLUSTER" $source.cluster
    "POD_WRITES_BACKUPS" (and .Values.backup.enabled "true")
    "POD_BACKUP_IDENTITY" (and $source.identitySecret "/etc/etcd/identity/identity")
    "POD_SNAPSHOT_FILE" (and $snapshotClaim (print "/snapshot/" $source.snapshotFilename))) | indent 2 }}
{{- if $hasPlace }}{{ include "etcd-swift.backupPlaceEnv" . }}{{ end }}
ports:
  - {name: source, containerPort: 2382}
readinessProbe: {httpGet: {path: /health, port: source}, periodSeconds: 2, timeoutSeconds: 5}
{{- /* It works only during a restore, so it reserves little. */}}
resources: {{ merge (dict "requests" (dict "cpu" "10m" "memory" "32Mi")) (.Values.backup.resources | default dict) | toJson }}
volumeMounts:
  - {name: tmp, mountPath: /tmp}
  {{- if and $hasPlace (not .Values.backup.s3.url) }}
  - {name: backup, mountPath: /backup}
  {{- end }}
  {{- if $snapshotClaim }}
  - {name: {{ include "etcd-swift.snapshotVolume" . }}, mountPath: /snapshot, readOnly: true}
  {{- end }}
  {{- if $source.identitySecret }}
  - {name: identity, mountPath: /etc/etcd/identity, readOnly: true}
  {{- end }}
{{- end }}

{{/* A pod cannot have two volumes of one claim. */}}
{{- define "etcd-swift.snapshotVolume" -}}
{{- $hasBackupVolume := and (include "etcd-swift.hasBackupPlace" .) (not .Values.backup.s3.url) }}
{{- if and $hasBackupVolume (eq (include "etcd-swift.snapshotClaim" .) (include "etcd-swift.backupClaimName" .)) }}backup{{ else }}snapshot{{ end }}
{{- end }}
