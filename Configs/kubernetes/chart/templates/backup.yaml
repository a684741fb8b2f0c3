{{- $backup := .Values.backup }}
{{- $client := .Values.auth.client }}
{{- $hasSource := include "etcd-swift.backupSettings" . }}
{{- /* The Job of a restore needs the volume, and a stopped cluster has nothing to save. */}}
{{- if and (or $backup.enabled $hasSource) (not .Values.startFromSnapshot.enabled) (gt (int .Values.replicaCount) 0) }}
{{- $endpoints := list }}
{{- range until (int .Values.replicaCount) }}
{{- $endpoints = append $endpoints (include "etcd-swift.clientURL" (list $ (printf "%s-%d" (include "etcd-swift.fullname" $) .))) }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "etcd-swift.metadata" (dict "root" . "component" "backup" "suffix" "-backup") | nindent 2 }}
spec:
  replicas: 1
  # The volume fits one pod at a time.
  strategy: {type: Recreate}
  selector:
    matchLabels:
      {{- include "etcd-swift.selector" (list . "backup") | nindent 6 }}
  template:
    metadata:
      {{- include "etcd-swift.podMetadata" (list . "backup") | nindent 6 }}
    spec:
      {{- include "etcd-swift.pod" . | nindent 6 }}
      automountServiceAccountToken: {{ not (empty $hasSource) }}
      {{- if or $hasSource $backup.serviceAccountName }}
      {{- include "etcd-swift.backupServiceAccount" . | include "etcd-swift.accountOfPod" | nindent 6 }}
      {{- end }}
      containers:
        {{- if $backup.enabled }}
        - name: backup
          {{- include "etcd-swift.container" . | nindent 10 }}
          command: [/usr/local/bin/etcd-backup]
          env:
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: ETCD_BACKUP_ENDPOINTS, value: {{ join "," $endpoints | quote }}}
            - {name: ETCD_BACKUP_LISTEN_URLS, value: "http://0.0.0.0:2381"}
            - {name: ETCD_BACKUP_INTERVAL, value: {{ $backup.interval | quote }}}
            - {name: ETCD_BACKUP_KEEP_HOURLY, value: "{{ int $backup.keepHourly }}"}
            - {name: ETCD_BACKUP_KEEP_DAILY, value: "{{ int $backup.keepDaily }}"}
            - {name: ETCD_BACKUP_KEEP_WEEKLY, value: "{{ int $backup.keepWeekly }}"}
            {{- if $backup.continuous }}
            - {name: ETCD_BACKUP_CONTINUOUS, value: "true"}
            - {name: ETCD_BACKUP_KEEP_CHANGES, value: {{ $backup.keepChanges | default "24h" | quote }}}
            {{- end }}
            {{- if $backup.compress }}
            - {name: ETCD_BACKUP_COMPRESS, value: "true"}
            {{- end }}
            {{- with $backup.encryptTo }}
            - {name: ETCD_BACKUP_ENCRYPT_TO, value: {{ join "," . | quote }}}
            {{- end }}
            {{- include "etcd-swift.clientEnv" (list . "ETCD_BACKUP") | indent 12 }}
          {{- include "etcd-swift.backupPlaceEnv" . | indent 10 }}
          ports:
            - {name: metrics, containerPort: 2381}
          # /health fails when backups are overdue. A restart would not help with that.
          readinessProbe: {httpGet: {path: /health, port: metrics}, periodSeconds: 10, timeoutSeconds: 5}
          resources: {{ $backup.resources | default dict | toJson }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            {{- if not $backup.s3.url }}
            - {name: backup, mountPath: /backup}
            {{- end }}
            {{- if $client.secureTransport }}
            - {name: client, mountPath: /etc/etcd/client, readOnly: true}
            {{- end }}
            {{- if .Values.auth.rbac.rootPassword }}
            - {name: root-password, mountPath: /etc/etcd/root, readOnly: true}
            {{- end }}
        {{- end }}
        {{- if $hasSource }}
        - {{ include "etcd-swift.backupSource" . | indent 10 | trim }}
        {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- if and (include "etcd-swift.snapshotClaim" .) (eq (include "etcd-swift.snapshotVolume" .) "snapshot") }}
        - {name: snapshot, persistentVolumeClaim: {claimName: {{ include "etcd-swift.snapshotClaim" . | quote }}}}
        {{- end }}
        {{- with and $hasSource .Values.startFromSnapshot.identitySecret }}
        - {name: identity, secret: {secretName: {{ quote . }}, optional: true}}
        {{- end }}
        {{- if and (include "etcd-swift.hasBackupPlace" .) (not $backup.s3.url) }}
        - {name: backup, persistentVolumeClaim: {claimName: {{ include "etcd-swift.backupClaimName" . | quote }}}}
        {{- end }}
        {{- if and $backup.enabled .Values.auth.rbac.rootPassword }}
        - {name: root-password, secret: {secretName: {{ include "etcd-swift.fullname" . | quote }}, items: [{key: etcd-root-password, path: password}]}}
        {{- end }}
        {{- if and $backup.enabled $client.secureTransport }}
        - name: client
          {{- include "etcd-swift.certificates" (dict "tls" $client "hasKey" $client.enableAuthentication) | nindent 10 }}
        {{- end }}
{{- end }}
