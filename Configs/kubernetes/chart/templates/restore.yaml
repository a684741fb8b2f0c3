{{- /*
A Job restores, not an init container of the members: that one would also run in a pod that has lost its volume, and found a second cluster with old data.
*/}}
{{- $source := .Values.startFromSnapshot }}
{{- /* A value from an earlier restore must not stop an upgrade. etcd-backup refuses the other forms of a date without a zone. */}}
{{- if regexMatch "^[0-9]{4}-[0-9]{2}-[0-9]{2}([T ][0-9:.]+)?$" ($source.at | default "") }}
{{- $cluster := lookup "v1" "ConfigMap" .Release.Namespace (print (include "etcd-swift.fullname" .) "-cluster") | dig "data" "cluster" "" }}
{{- if or $source.enabled (and $cluster (eq $cluster (toString (.Values.recovery).restore))) }}
{{- $advice := printf "write %sZ for UTC, or add your zone's offset, as in %s+01:00" $source.at $source.at }}
{{- fail (printf "startFromSnapshot.at is %s: the time zone is missing; %s" $source.at $advice) }}
{{- end }}
{{- end }}
{{- if $source.enabled }}
{{- $first := print (include "etcd-swift.fullname" .) "-0" }}
{{- $url := include "etcd-swift.firstPeerURL" . }}
{{- /* The Job creates a new cluster, and the pods keep the scheme that it stores. */}}
{{- if include "etcd-swift.peerSecret" . }}{{ $url = replace "http://" "https://" $url }}{{ end }}
{{- $claim := $source.existingClaim | default (empty .Values.backup.s3.url | ternary (include "etcd-swift.backupClaimName" .) "") }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  # The StatefulSet takes over a claim with this name.
  name: data-{{ $first }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ merge (include "etcd-swift.selector" (list . "etcd") | fromYaml) (.Values.persistence.labels | default dict) | toJson }}
  annotations: {{ merge (include "etcd-swift.kept" . | fromYaml) (.Values.persistence.annotations | default dict) | toJson }}
spec:
  {{- include "etcd-swift.dataClaim" . | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "etcd-swift.metadata" (dict "root" . "component" "restore" "suffix" "-restore") | nindent 2 }}
spec:
  backoffLimit: 2
  template:
    metadata:
      {{- include "etcd-swift.podMetadata" (list . "restore") | nindent 6 }}
    spec:
      {{- include "etcd-swift.pod" . | nindent 6 }}
      automountServiceAccountToken: false
      restartPolicy: Never
      {{- with (.Values.affinity).nodeAffinity }}
      # The volume may be bound to the machine on which it is first used.
      affinity: {nodeAffinity: {{ toJson . }}}
      {{- end }}
      {{- if not $source.existingClaim }}
      {{- with .Values.backup.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      initContainers:
        - name: fetch
          {{- include "etcd-swift.container" . | nindent 10 }}
          command: [/usr/local/bin/etcd-backup, fetch, /tmp/snapshot.db]
          args:
            {{- range $flag, $value := dict "at" $source.at "cluster" ($source.cluster | default "only") }}
            {{- with $value }}
            - {{ printf "--%s=%s" $flag . | replace "$" "$$" | toJson }}
            {{- end }}
            {{- end }}
            {{- if $source.identitySecret }}
            - --identity=/etc/etcd/identity/identity
            {{- end }}
          env:
          {{- include "etcd-swift.backupPlaceEnv" . | indent 10 }}
          resources: {{ .Values.backup.resources | default dict | toJson }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            {{- if $claim }}
            - {name: source, mountPath: /backup}
            {{- end }}
            {{- if $source.identitySecret }}
            - {name: identity, mountPath: /etc/etcd/identity, readOnly: true}
            {{- end }}
      {{- end }}
      containers:
        - name: restore
          {{- include "etcd-swift.container" . | nindent 10 }}
          command: [/usr/local/bin/etcdutl, snapshot, restore]
          args:
            - {{ empty $source.existingClaim | ternary "/tmp/snapshot.db" (print "/snapshot/" $source.snapshotFilename) | replace "$" "$$" | toJson }}
            - --data-dir=/etcd-data/data
            - --name={{ $first }}
            - --initial-cluster={{ $first }}={{ $url }}
            - --initial-advertise-peer-urls={{ $url }}
            # Gives the cluster an id that no earlier one with these addresses had.
            - --initial-cluster-token=$(POD_UID)
            {{- with $source.bumpRevision }}
            - --bump-revision={{ int64 . }}
            - --mark-compacted
            {{- end }}
            {{- if and $source.existingClaim $source.identitySecret }}
            - --identity=/etc/etcd/identity/identity
            {{- end }}
          env:
            - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
          resources: {{ .Values.resources | default dict | toJson }}
          volumeMounts:
            - {name: data, mountPath: /etcd-data}
            - {name: tmp, mountPath: /tmp}
            {{- if $source.existingClaim }}
            - {name: source, mountPath: /snapshot, readOnly: true}
            {{- if $source.identitySecret }}
            - {name: identity, mountPath: /etc/etcd/identity, readOnly: true}
            {{- end }}
            {{- end }}
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: data-{{ $first }}}}
        - {name: tmp, emptyDir: {}}
        {{- with $source.identitySecret }}
        - {name: identity, secret: {secretName: {{ quote . }}}}
        {{- end }}
        {{- with $claim }}
        - {name: source, persistentVolumeClaim: {claimName: {{ quote . }}}}
        {{- end }}
{{- end }}
