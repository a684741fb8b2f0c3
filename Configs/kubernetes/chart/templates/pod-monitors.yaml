{{- $monitor := .Values.metrics.podMonitor }}
{{- if $monitor.enabled }}
{{- /* The alert rules take every job with "etcd" in its name for one cluster of members. So the job of the backups must not have the release's name. */}}
{{- $cluster := printf "%s/%s" .Release.Namespace (include "etcd-swift.fullname" .) }}
{{- $jobs := dict "etcd" (print "etcd/" $cluster) }}
{{- if .Values.backup.enabled }}{{ $_ := set $jobs "backup" (print "backup/" (sha256sum $cluster | trunc 8)) }}{{ end }}
{{- range $component, $job := $jobs }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- $own := dict "suffix" (eq $component "etcd" | ternary "" "-backup") "namespace" $monitor.namespace "labels" $monitor.additionalLabels }}
  {{- include "etcd-swift.metadata" (merge $own (dict "root" $ "component" $component)) | nindent 2 }}
spec:
  namespaceSelector: {matchNames: [{{ $.Release.Namespace | quote }}]}
  selector:
    matchLabels:
      {{- include "etcd-swift.selector" (list $ $component) | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      interval: {{ $monitor.interval | quote }}
      scrapeTimeout: {{ $monitor.scrapeTimeout | quote }}
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ quote $job }}}
        {{- range $monitor.relabelings }}
        - {{ toJson . }}
        {{- end }}
{{- end }}
{{- end }}
