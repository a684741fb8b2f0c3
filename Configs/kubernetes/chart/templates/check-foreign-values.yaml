{{- /* Values of the bitnami chart and of parent charts. One that concerns data or access, and that this chart cannot honour, is refused. */}}
{{- $v := .Values }}
{{- $faults := list }}

{{- $settings := "give the members' settings in extraEnvVars" }}
{{- $pods := "this chart's pods cannot be extended; use a post-renderer" }}
{{- $refused := dict
  "disasterRecovery" "set backup.enabled and recovery.autoRestore"
  "networkPolicy" "apply a NetworkPolicy of your own that lets the pods reach each other and the API server"
  "persistentVolumeClaimRetentionPolicy" "this chart never deletes claims"
  "defrag" "run etcdctl defrag in a CronJob of your own"
  "diagnosticMode" "the image has no shell; use kubectl debug"
  "namespaceOverride" "install the release in that namespace"
  "extraDeploy" "apply those objects yourself"
  "nodeAffinityPreset" "set affinity" "podAffinityPreset" "set affinity"
  "configuration" $settings "existingConfigmap" $settings "command" $settings "args" $settings
  "extraVolumes" $pods "extraVolumeMounts" $pods "extraVolumeClaimTemplates" $pods "initContainers" $pods "sidecars" $pods
  "lifecycleHooks" $pods "hostAliases" $pods "runtimeClassName" $pods "schedulerName" $pods }}
{{- range $name, $advice := $refused }}
{{- $value := get $v $name }}
{{- /* That chart has a NetworkPolicy by default, so allowExternal: false alone restricts access. */}}
{{- if kindIs "map" $value }}{{ $value = dig "enabled" (or (hasKey $value "allowExternal") (values $value | compact)) $value }}{{ end }}
{{- if $value }}{{ $faults = append $faults (printf "%s is a value of the bitnami chart only: %s" $name $advice) }}{{ end }}
{{- end }}

{{- with ($v.ordinals).start }}
{{- $faults = append $faults (printf "ordinals.start is %v, but the pods must be numbered from 0: remove the value" .) }}
{{- end }}

{{- /* Each row: a value, its name, and what it has to be. */}}
{{- range list
  (list ($v.containerPorts).client "containerPorts.client" 2379)
  (list ($v.containerPorts).peer "containerPorts.peer" 2380)
  (list $v.service.peerPort "service.peerPort" 2380)
  (list $v.service.ports.peer "service.ports.peer" 2380)
  (list $v.service.port "service.port" $v.service.ports.client)
  (list $v.persistence.accessMode "persistence.accessMode" (first $v.persistence.accessModes)) }}
{{- if and (first .) (ne (toString (first .)) (toString (last .))) }}
{{- $faults = append $faults (printf "%s is %v, but this release has %v: set it to that" (index . 1) (first .) (last .)) }}
{{- end }}
{{- end }}

{{- /* A parent chart may keep any value of its own here. Without one, an unknown name is a mistake. */}}
{{- $own := list "global" "enabled" "replicaCount" "scaleDownFrom" "updateStrategy" "nameOverride" "fullnameOverride" "clusterDomain" "commonLabels"
  "commonAnnotations" "image" "persistence" "quotaBackendBytes" "autoCompactionMode" "autoCompactionRetention" "logLevel" "extraEnvVars" "extraEnvVarsCM"
  "extraEnvVarsSecret" "auth" "service" "pdb" "metrics" "backup" "recovery" "startFromSnapshot" "rbac" "serviceAccount" "resources" "podLabels"
  "podAnnotations" "podAntiAffinityPreset" "affinity" "nodeSelector" "tolerations" "topologySpreadConstraints" "priorityClassName"
  "terminationGracePeriodSeconds" "podSecurityContext" "containerSecurityContext" }}
{{- $ignored := list "name" "prefix" "timeout" "containerPorts" "livenessProbe" "readinessProbe" "startupProbe" "resourcesPreset" "initialClusterState"
  "initialClusterToken" "removeMemberOnContainerTermination" "preUpgradeJob" "volumePermissions" "podManagementPolicy" "usePasswordFiles" "maxProcs" }}
{{- if not (contains "/charts/" .Template.BasePath) }}
{{- range $name, $_ := $v }}
{{- if not (has $name (concat $own $ignored (keys $refused))) }}
{{- $faults = append $faults (printf "the chart's schema has no value %s: see values.yaml" $name) }}
{{- end }}
{{- end }}
{{- end }}

{{- with $faults }}{{ fail (print "the values cannot be used:\n- " (join "\n- " .)) }}{{ end }}
