{{/*
A parent such as APISIX calls this template of bitnami's library to find the Secret. Other charts in the same release may need the real one.
Of two templates with one name, Helm takes that with the shorter path, so this file lies deep.
*/}}
{{- define "common.names.fullname" -}}
{{ include "etcd-swift.fullname" . }}
{{- end }}
