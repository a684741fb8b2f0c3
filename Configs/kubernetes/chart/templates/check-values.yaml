{{- /* Refuses values that contradict each other, or that would have no effect. values.schema.json checks each value by itself. */}}
{{- $v := .Values }}
{{- $faults := list }}

{{- /* Each row: whether the first is set, whether the second is, and their names. */}}
{{- $rbac := $v.auth.rbac }}
{{- $key := $v.auth.token.privateKey.existingSecret }}
{{- $s3 := $v.backup.s3 }}
{{- $source := $v.startFromSnapshot }}
{{- $recovery := $v.recovery | default dict }}
{{- $hasPlace := include "etcd-swift.hasBackupPlace" . }}
{{- $needs := list
  (list (values $recovery | compact) (include "etcd-swift.hasRole" .) "recovery" "rbac.create")
  (list $recovery.autoRestore $hasPlace "recovery.autoRestore" "backup.enabled")
  (list (and $recovery.autoRestore $v.backup.encryptTo) $source.identitySecret "recovery.autoRestore with backup.encryptTo" "startFromSnapshot.identitySecret")
  (list $recovery.restore (or $source.existingClaim $hasPlace) "recovery.restore" "startFromSnapshot.existingClaim, or the place of the backups under backup")
  (list (eq (toString ($v.serviceAccount).create) "false") (or ($v.serviceAccount).name (not (include "etcd-swift.hasRole" .)))
    "serviceAccount.create: false" "serviceAccount.name")
  (list (eq (toString $rbac.enabled) "false") (or (not $rbac.create) (contains "/charts/" .Template.BasePath))
    "auth.rbac.enabled: false" "auth.rbac.create: false")
  (list $rbac.enabled $rbac.create "auth.rbac.enabled" "auth.rbac.create")
  (list (eq (toString $v.auth.token.enabled) "false") (eq $v.auth.token.type "simple") "auth.token.enabled: false" "auth.token.type: simple")
  (list ($v.auth.tls).enabled $v.auth.client.secureTransport "auth.tls.enabled" "auth.client.secureTransport")
  (list (not $rbac.create) $rbac.allowNoneAuthentication "auth.rbac.create: false" "auth.rbac.allowNoneAuthentication")
  (list $rbac.rootPassword $rbac.create "auth.rbac.rootPassword" "auth.rbac.create")
  (list $rbac.existingSecret $rbac.create "auth.rbac.existingSecret" "auth.rbac.create")
  (list $rbac.existingSecretPasswordKey $rbac.existingSecret "auth.rbac.existingSecretPasswordKey" "auth.rbac.existingSecret")
  (list (eq $v.auth.token.type "jwt") $key "auth.token.type: jwt" "auth.token.privateKey.existingSecret")
  (list $key (eq $v.auth.token.type "jwt") "auth.token.privateKey.existingSecret" "auth.token.type: jwt")
  (list $v.metrics.podMonitor.enabled $v.metrics.enabled "metrics.podMonitor.enabled" "metrics.enabled")
  (list $v.metrics.prometheusRule.enabled $v.metrics.enabled "metrics.prometheusRule.enabled" "metrics.enabled")
  (list (or $s3.endpoint $s3.region $s3.existingSecret) $s3.url "backup.s3" "backup.s3.url")
  (list $source.existingClaim $source.snapshotFilename "startFromSnapshot.existingClaim" "startFromSnapshot.snapshotFilename")
  (list $source.snapshotFilename $source.existingClaim "startFromSnapshot.snapshotFilename" "startFromSnapshot.existingClaim")
  (list $source.enabled $v.persistence.enabled "startFromSnapshot.enabled" "persistence.enabled")
  (list $source.enabled (or $source.existingClaim $s3.url $v.backup.persistence.existingClaim $v.backup.enabled)
    "startFromSnapshot.enabled" "startFromSnapshot.existingClaim, or the place of the backups under backup")
  (list (eq (toString $v.autoCompactionMode) "revision") (regexMatch "^[0-9.e+]+$" (toString $v.autoCompactionRetention))
    "autoCompactionMode: revision" "a number of revisions as autoCompactionRetention") }}
{{- range $side := list "client" "peer" }}
{{- $tls := get $v.auth $side }}
{{- $name := printf "auth.%s." $side }}
{{- $needs = concat $needs (list
  (list $tls.secureTransport $tls.existingSecret (print $name "secureTransport") (print $name "existingSecret"))
  (list $tls.existingSecret $tls.secureTransport (print $name "existingSecret") (print $name "secureTransport"))
  (list $tls.enableAuthentication $tls.secureTransport (print $name "enableAuthentication") (print $name "secureTransport"))) }}
{{- if $tls.useAutoTLS }}
{{- $faults = append $faults (print $name "useAutoTLS is not supported, since nobody can verify such certificates: set " $name "existingSecret") }}
{{- end }}
{{- end }}
{{- range $needs }}
{{- if and (index . 0) (not (index . 1)) }}{{ $faults = append $faults (printf "%s needs %s" (index . 2) (index . 3)) }}{{ end }}
{{- end }}

{{- range list
  (list $rbac.rootPassword $rbac.existingSecret "auth.rbac.rootPassword" "auth.rbac.existingSecret")
  (list $v.pdb.minAvailable (get $v.pdb "maxUnavailable" | toString) "pdb.minAvailable" "pdb.maxUnavailable")
  (list $s3.url $v.backup.persistence.existingClaim "backup.s3.url" "backup.persistence.existingClaim")
  (list $source.existingClaim (or $source.at $source.cluster) "startFromSnapshot.existingClaim" "startFromSnapshot.at or cluster")
  (list $v.auth.peer.secureTransport (eq (toString $v.auth.peer.enableAuthentication) "false")
    "auth.peer.secureTransport" "auth.peer.enableAuthentication: false") }}
{{- if and (index . 0) (index . 1) }}{{ $faults = append $faults (printf "set %s or %s, not both" (index . 2) (index . 3)) }}{{ end }}
{{- end }}

{{- /* The first of these would hide all other variables. The others found clusters. */}}
{{- $taken := list "ETCD_CONFIG_FILE" "ETCD_INITIAL_CLUSTER" "ETCD_INITIAL_CLUSTER_STATE" "ETCD_FORCE_NEW_CLUSTER" }}
{{- range include "etcd-swift.memberEnv" . | fromYamlArray }}{{ $taken = append $taken .name }}{{ end }}
{{- range $v.extraEnvVars }}
{{- if has .name $taken }}{{ $faults = append $faults (printf "extraEnvVars: %s would replace a setting of the chart; remove it" .name) }}{{ end }}
{{- end }}
{{- if hasKey ($v.podAnnotations | default dict) "initial-cluster-state" }}
{{- $faults = append $faults "podAnnotations: initial-cluster-state counts only if it is set on the running pod, with kubectl annotate" }}
{{- end }}
{{- if and $source.enabled .Release.IsUpgrade }}
{{- $faults = append $faults "startFromSnapshot.enabled is for helm install only, since it stops all members: set it to false, and see recovery.restore" }}
{{- end }}

{{- with $faults }}{{ fail (print "the values cannot be used:\n- " (join "\n- " .)) }}{{ end }}
