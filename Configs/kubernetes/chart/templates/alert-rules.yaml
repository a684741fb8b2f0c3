{{- $rule := .Values.metrics.prometheusRule }}
{{- if $rule.enabled }}
{{- $groups := list }}
{{- with $rule.ruleFile }}
{{- $groups = (fromYaml .).groups }}
{{- if not (kindIs "slice" $groups) }}
{{- fail "metrics.prometheusRule.ruleFile is not the text of a rule file with `groups`: pass the file with --set-file, not with --set" }}
{{- end }}
{{- end }}
{{- with $rule.rules }}
{{- $groups = append $groups (dict "name" (print (include "etcd-swift.fullname" $) "-own") "rules" .) }}
{{- end }}
{{- if not $groups }}
{{- fail "metrics.prometheusRule.enabled needs rules: add --set-file metrics.prometheusRule.ruleFile=Configs/prometheus-rules.yaml, or set rules" }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "etcd-swift.metadata" (dict "root" . "component" "etcd" "namespace" $rule.namespace "labels" $rule.additionalLabels) | nindent 2 }}
spec:
  groups:
    {{- toYaml $groups | nindent 4 }}
{{- end }}
