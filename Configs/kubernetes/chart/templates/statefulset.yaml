{{- $auth := .Values.auth }}
{{- $selector := include "etcd-swift.selector" (list . "etcd") | fromYaml | toJson }}
{{- $extra := .Values.extraEnvVars | default list }}
{{- $hasRole := include "etcd-swift.hasRole" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- $annotations := include "etcd-swift.statefulSetAnnotations" . | fromYaml }}
  {{- include "etcd-swift.metadata" (dict "root" . "component" "etcd" "annotations" $annotations) | nindent 2 }}
spec:
  serviceName: {{ include "etcd-swift.fullname" . }}-headless
  replicas: {{ .Values.startFromSnapshot.enabled | ternary 0 (int .Values.replicaCount) }}
  # After a power cut no member is ready before a majority runs, so none may wait for the one before it.
  podManagementPolicy: Parallel
  # With that policy, a rolling update ends a pod while one with a lower number is not ready. Only with the Role does its member wait.
  {{- $strategy := .Values.updateStrategy | default dict }}
  {{- if eq ($strategy.type | default (empty $hasRole | ternary "OnDelete" "")) "OnDelete" }}
  updateStrategy: {type: OnDelete}
  {{- else }}
  # Without a partition, a pod that is deleted during an update may come back with the earlier template.
  updateStrategy: {type: RollingUpdate, rollingUpdate: {{ merge dict ($strategy.rollingUpdate | default dict) (dict "partition" 0) | toJson }}}
  {{- end }}
  persistentVolumeClaimRetentionPolicy: {whenScaled: Retain, whenDeleted: Retain}
  selector: {matchLabels: {{ $selector }}}
  template:
    metadata:
      {{- include "etcd-swift.podMetadata" (list . "etcd") | nindent 6 }}
    spec:
      {{- include "etcd-swift.pod" . | nindent 6 }}
      automountServiceAccountToken: {{ not (empty $hasRole) }}
      {{- if $hasRole }}
      {{- include "etcd-swift.serviceAccount" . | include "etcd-swift.accountOfPod" | nindent 6 }}
      {{- end }}
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      {{- $apart := printf "{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: %s}}" $selector }}
      {{- if .Values.affinity }}
      affinity: {{ toJson .Values.affinity }}
      {{- else if eq .Values.podAntiAffinityPreset "hard" }}
      affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{{ $apart }}]}}
      {{- else if eq .Values.podAntiAffinityPreset "soft" }}
      affinity: {podAntiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ $apart }}}]}}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{ toJson . }}
      {{- end }}
      {{- with include "etcd-swift.prepare" . }}
      initContainers:
        - {{ indent 10 . | trim }}
      {{- end }}
      containers:
        - name: etcd
          {{- include "etcd-swift.container" . | nindent 10 }}
          command: [/usr/local/bin/etcd]
          env:
            {{- include "etcd-swift.memberEnv" . | nindent 12 }}
            {{- range $extra }}
            - {{ toJson . }}
            {{- end }}
          {{- if or .Values.extraEnvVarsCM .Values.extraEnvVarsSecret }}
          envFrom:
            {{- with .Values.extraEnvVarsCM }}
            - configMapRef: {name: {{ quote . }}}
            {{- end }}
            {{- with .Values.extraEnvVarsSecret }}
            - secretRef: {name: {{ quote . }}}
            {{- end }}
          {{- end }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          # The member of an earlier image does not answer while it waits for its cluster. It must not be ended for that.
          startupProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 43200}
          # Alive, not "has a majority": to end members that lack one would keep them from ever finding it.
          # A hung member ignores SIGTERM, so the probe has a shorter grace period than the pod.
          livenessProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6, terminationGracePeriodSeconds: 30}
          readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 2, timeoutSeconds: 5}
          terminationMessagePolicy: FallbackToLogsOnError
          resources: {{ .Values.resources | default dict | toJson }}
          volumeMounts:
            - {name: data, mountPath: /etcd-data}
            - {name: pod, mountPath: /etc/pod, readOnly: true}
            {{- range $side := list "client" "peer" }}
            {{- if (get $auth $side).secureTransport }}
            - {name: {{ $side }}, mountPath: /etc/etcd/{{ $side }}, readOnly: true}
            {{- end }}
            {{- end }}
            {{- if include "etcd-swift.peerSecret" . }}
            - {name: generated, mountPath: /etc/etcd/peer}
            {{- end }}
            {{- if eq $auth.token.type "jwt" }}
            - {name: token, mountPath: /etc/etcd/token, readOnly: true}
            {{- end }}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: pod
          downwardAPI:
            items: [{path: initial-cluster-state, fieldRef: {fieldPath: "metadata.annotations['initial-cluster-state']"}}]
        {{- range $side := list "client" "peer" }}
        {{- if (get $auth $side).secureTransport }}
        - name: {{ $side }}
          {{- include "etcd-swift.certificates" (dict "tls" (get $auth $side) "hasKey" true) | nindent 10 }}
        {{- end }}
        {{- end }}
        {{- if include "etcd-swift.peerSecret" . }}
        - {name: generated, emptyDir: {}}
        {{- end }}
        {{- if eq $auth.token.type "jwt" }}
        - name: token
          secret:
            secretName: {{ $auth.token.privateKey.existingSecret | quote }}
            items: [{key: {{ $auth.token.privateKey.filename | quote }}, path: key.pem}]
        {{- end }}
        - {name: tmp, emptyDir: {}}
  {{- if not .Values.persistence.enabled }}
        - {name: data, emptyDir: {}}
  {{- else }}
  volumeClaimTemplates:
    - metadata:
        name: data
        {{- range $field := list "labels" "annotations" }}
        {{- with get $.Values.persistence $field }}
        {{ $field }}: {{ toJson . }}
        {{- end }}
        {{- end }}
      spec:
        {{- include "etcd-swift.dataClaim" . | nindent 8 }}
  {{- end }}
