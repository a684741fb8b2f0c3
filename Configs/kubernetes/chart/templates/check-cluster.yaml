{{- /* Refuses changes that would harm what is in the namespace already. `helm template` cannot see that, and finds nothing here. */}}
{{- $name := include "etcd-swift.fullname" . }}
{{- $wanted := int .Values.replicaCount }}
{{- $peerTLS := lookup "v1" "ConfigMap" .Release.Namespace (print $name "-cluster") | dig "data" "peer-tls" "" }}

{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $url := dig "metadata" "annotations" "etcd-swift/first-peer-url" "" . }}
{{- /* A StatefulSet that was restored from another namespace still has the original's annotation. */}}
{{- $url = regexReplaceAllLiteral "-headless[.][^.]+[.]svc[.]" $url (printf "-headless.%s.svc." $.Release.Namespace) }}
{{- $running := int .spec.replicas }}
{{- $cluster := lookup "v1" "ConfigMap" $.Release.Namespace (print $name "-cluster") | dig "data" "cluster" "" }}
{{- /* Pods of an earlier release, or without the Role, keep no record and remove no member. */}}
{{- $hasAgents := contains "ETCD_JOIN_STATEFUL_SET" (toJson .spec.template) }}
{{- $shrinksByItself := and (include "etcd-swift.hasRole" $) $hasAgents (or $cluster (not (.status).readyReplicas)) }}
{{- $annotations := .metadata.annotations | default dict }}
{{- range $value, $annotation := include "etcd-swift.requests" $ | fromYaml }}
{{- $named := get ($.Values.recovery | default dict) $value }}
{{- if and $named $cluster (ne $named $cluster) (ne $named (get $annotations $annotation)) }}
{{- fail (printf "recovery.%s is %s, but the cluster is %s: give that name, or remove the value" $value $named $cluster) }}
{{- end }}
{{- end }}
{{- if not $url }}
{{- fail (printf "the StatefulSet %s is not of this chart, and cannot be upgraded in place: see docs/reference/bitnami-chart.md" $name) }}
{{- else if ne $url (include "etcd-swift.firstPeerURL" $) }}
{{- $stored := eq $peerTLS "all" | ternary (replace "http://" "https://" $url) $url }}
{{- $advice := "an upgrade cannot change auth.peer.secureTransport or clusterDomain. See docs/reference/kubernetes-details.md" }}
{{- fail (printf "the members know each other by addresses such as %s: %s" $stored $advice) }}
{{- else if and (not $shrinksByItself) (lt 0 $wanted) (lt $wanted $running) (ne (int $.Values.scaleDownFrom) $running) }}
{{- $advice := printf "remove the members from %s-%d on with etcdctl member remove, then add --set scaleDownFrom=%d" $name $wanted $running }}
{{- fail (printf "replicaCount would fall from %d to %d, and stopped members still count towards the majority: %s" $running $wanted $advice) }}
{{- end }}
{{- end }}

{{- if and $peerTLS (not (include "etcd-swift.hasRole" .)) (not .Values.auth.peer.secureTransport) }}
{{- $advice := "keep the Role, or install the release again with your own certificates in auth.peer" }}
{{- fail (printf "the ConfigMap %s-cluster says that the members use TLS, and without the Role they cannot generate certificates: %s" $name $advice) }}
{{- end }}

{{- if .Values.startFromSnapshot.enabled }}
{{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items }}
{{- if regexMatch (printf "^data-%s-[0-9]+$" $name) .metadata.name }}
{{- fail (printf "the claim %s may hold a member of the earlier cluster: delete it, or restore under another release name" .metadata.name) }}
{{- end }}
{{- end }}
{{- end }}
