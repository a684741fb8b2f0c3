{{/* What the pods of members, backups and restores have in common. */}}

{{/* Takes a map of variables, and leaves out the empty ones. Kubernetes would expand $(NAME) in a value; $$ is its way to write a dollar sign. */}}
{{- define "etcd-swift.literalEnv" -}}
{{- range $name, $value := . }}
{{- if $value }}
- {name: {{ $name }}, value: {{ replace "$" "$$" $value | toJson }}}
{{- end }}
{{- end }}
{{- end }}

{{- define "etcd-swift.rootPassword" -}}
{{- $name := .Values.auth.rbac.existingSecret | default (include "etcd-swift.fullname" .) }}
{{- dict "secretKeyRef" (dict "name" $name "key" (.Values.auth.rbac.existingSecretPasswordKey | default "etcd-root-password")) | toJson }}
{{- end }}

{{/*
The release's revision at which auth.rbac.rootPassword got its value. In a pod's specification it restarts the pod when the password changes, and tells
nothing about the password. Under `helm template` it is always 1, and the pods notice a new password in the Secret themselves.
*/}}
{{- define "etcd-swift.passwordRevision" -}}
{{- $present := lookup "v1" "Secret" .Release.Namespace (include "etcd-swift.fullname" .) }}
{{- $isUnchanged := eq (dig "data" "etcd-root-password" "" $present) (b64enc .Values.auth.rbac.rootPassword) }}
{{- $isUnchanged | ternary (dig "metadata" "annotations" "etcd-swift/password-revision" "1" $present) (toString .Release.Revision) }}
{{- end }}

{{/* The variables with which a program reaches the members as a client. Takes the chart's context and the variables' prefix. */}}
{{- define "etcd-swift.clientEnv" -}}
{{- $ := first . }}
{{- $prefix := last . }}
{{- if $.Values.auth.rbac.create }}
{{- if $.Values.auth.rbac.rootPassword }}
- {name: POD_PASSWORD_REVISION, value: {{ include "etcd-swift.passwordRevision" $ | quote }}}
{{- end }}
- {name: {{ $prefix }}_USER, value: root}
{{- /* The service reads only the first line of a file. */}}
{{- $fitsFile := and $.Values.auth.rbac.rootPassword (not (regexMatch "[\r\n]" $.Values.auth.rbac.rootPassword)) }}
{{- if and $fitsFile (eq $prefix "ETCD_BACKUP") }}
- {name: ETCD_BACKUP_PASSWORD_FILE, value: /etc/etcd/root/password}
{{- else }}
- {name: {{ $prefix }}_PASSWORD, valueFrom: {{ include "etcd-swift.rootPassword" $ }}}
{{- end }}
{{- end }}
{{- if $.Values.auth.client.secureTransport }}
- {name: {{ $prefix }}_CACERT, value: /etc/etcd/client/ca.crt}
{{- end }}
{{- if $.Values.auth.client.enableAuthentication }}
- {name: {{ $prefix }}_CERT, value: /etc/etcd/client/tls.crt}
- {name: {{ $prefix }}_KEY, value: /etc/etcd/client/tls.key}
{{- end }}
{{- end }}

{{/* Takes auth.client or auth.peer as `tls`. The key is left out unless `hasKey` is set. */}}
{{- define "etcd-swift.certificates" -}}
secret:
  secretName: {{ .tls.existingSecret | quote }}
  items:
    - {key: {{ .tls.caFilename | default "ca.crt" | quote }}, path: ca.crt}
    {{- if .hasKey }}
    - {key: {{ .tls.certFilename | quote }}, path: tls.crt}
    - {key: {{ .tls.certKeyFilename | quote }}, path: tls.key}
    {{- end }}
{{- end }}

{{/* Takes the chart's context and a class. */}}
{{- define "etcd-swift.storageClass" -}}
{{- $global := (first .).Values.global | default dict }}
{{- with coalesce (last .) $global.storageClass $global.defaultStorageClass -}}
storageClassName: {{ eq . "-" | ternary "" . | quote }}
{{- end }}
{{- end }}

{{- define "etcd-swift.hasUpstreamImage" -}}
{{- if regexMatch "(^|/)(bitnami|bitnamilegacy|milvusdb)/etcd$" .Values.image.repository }}true{{ end }}
{{- end }}

{{/* Not empty if the tag is a version of such an image, such as 3.5.25-r1. Any other tag is the user's choice for etcd-swift. */}}
{{- define "etcd-swift.hasUpstreamTag" -}}
{{- $isVersion := regexMatch "^v?3([.][0-9]+)*(-(debian|centos|ol)-[0-9]+)?(-r[0-9]+)?$" (toString .Values.image.tag) }}
{{- if and (include "etcd-swift.hasUpstreamImage" .) $isVersion }}true{{ end }}
{{- end }}

{{- define "etcd-swift.container" -}}
{{- $image := .Values.image }}
{{- /* A parent chart's values name the image for the bitnami chart, which cannot run here. */}}
{{- if include "etcd-swift.hasUpstreamImage" . }}
{{- $registry := eq (toString $image.registry) "docker.io" | ternary "" $image.registry }}
{{- if $image.digest }}
{{- fail (printf "image.digest is set, but %s cannot run in this chart: set image.repository=etcd-swift, or remove the digest" $image.repository) }}
{{- end }}
{{- $tag := include "etcd-swift.hasUpstreamTag" . | empty | ternary $image.tag "latest" }}
{{- $image = dict "registry" $registry "repository" "etcd-swift" "tag" $tag "pullPolicy" $image.pullPolicy }}
{{- end }}
{{- $repository := list ((.Values.global).imageRegistry | default $image.registry) $image.repository | compact | join "/" -}}
image: {{ print $repository (empty $image.digest | ternary (print ":" $image.tag) (print "@" $image.digest)) | quote }}
imagePullPolicy: {{ $image.pullPolicy }}
{{- if .Values.containerSecurityContext.enabled }}
securityContext: {{ omit .Values.containerSecurityContext "enabled" | toJson }}
{{- end }}
{{- end }}

{{- define "etcd-swift.pod" -}}
{{- /* Kubernetes would add variables such as ETCD_PORT, which the programs take for their settings. */ -}}
enableServiceLinks: false
{{- if .Values.podSecurityContext.enabled }}
securityContext: {{ omit .Values.podSecurityContext "enabled" | toJson }}
{{- end }}
{{- with concat ((.Values.global).imagePullSecrets | default list) (.Values.image.pullSecrets | default list) }}
imagePullSecrets:
  {{- range . }}
  - {{ kindIs "string" . | ternary (dict "name" .) . | toJson }}
  {{- end }}
{{- end }}
{{- range $field := list "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $field }}
{{ $field }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes a name. Kubernetes would fill in the older field, and keep the account by it after a rollback to a release without one. */}}
{{- define "etcd-swift.accountOfPod" -}}
serviceAccountName: {{ quote . }}
serviceAccount: {{ quote . }}
{{- end }}

{{/* Takes the chart's context and a component. A Job serves no metrics. */}}
{{- define "etcd-swift.podMetadata" -}}
{{- $ := first . }}
{{- $scraped := and $.Values.metrics.enabled (ne (last .) "restore") | ternary $.Values.metrics.podAnnotations dict -}}
labels: {{ merge (include "etcd-swift.selector" . | fromYaml) ($.Values.podLabels | default dict) ($.Values.commonLabels | default dict) | toJson }}
{{- $own := dict }}
{{- if or (eq (last .) "etcd") (and (eq (last .) "backup") $.Values.backup.enabled) }}
{{- $own = dict "kubectl.kubernetes.io/default-container" (last .) }}
{{- end }}
{{- with merge dict ($.Values.podAnnotations | default dict) ($scraped | default dict) $own }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{- define "etcd-swift.dataClaim" -}}
accessModes: {{ toJson .Values.persistence.accessModes }}
resources: {requests: {storage: {{ .Values.persistence.size | quote }}}}
{{- with .Values.persistence.selector }}
selector: {{ toJson . }}
{{- end }}
{{ include "etcd-swift.storageClass" (list . .Values.persistence.storageClass) }}
{{- end }}

{{/* Where the backups are: the variables of etcd-backup for that, as the end of a container's `env`, and its `envFrom`. */}}
{{- define "etcd-swift.backupPlaceEnv" -}}
{{- $s3 := .Values.backup.s3 }}
{{- $place := dict "ETCD_BACKUP_TO" ($s3.url | default "/backup") "ETCD_BACKUP_S3_ENDPOINT" $s3.endpoint "ETCD_BACKUP_S3_REGION" $s3.region }}
{{- include "etcd-swift.literalEnv" $place | indent 2 }}
{{- range .Values.backup.extraEnvVars }}
  - {{ toJson . }}
{{- end }}
{{- with $s3.existingSecret }}
envFrom: [{secretRef: {name: {{ quote . }}}}]
{{- end }}
{{- end }}

{{- define "etcd-swift.backupClaimName" -}}
{{ .Values.backup.persistence.existingClaim | default (print (include "etcd-swift.fullname" .) "-backup") }}
{{- end }}
