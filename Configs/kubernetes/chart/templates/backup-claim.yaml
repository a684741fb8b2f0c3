{{- $backup := .Values.backup }}
{{- if and $backup.enabled (not $backup.s3.url) (not $backup.persistence.existingClaim) }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- $annotations := include "etcd-swift.kept" . | fromYaml }}
  {{- include "etcd-swift.metadata" (dict "root" . "component" "backup" "suffix" "-backup" "annotations" $annotations) | nindent 2 }}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: {{ $backup.persistence.size | quote }}}}
  {{- include "etcd-swift.storageClass" (list . $backup.persistence.storageClass) | nindent 2 }}
{{- end }}
