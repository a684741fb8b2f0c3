{{/* The settings of a member, without the user's extraEnvVars. */}}
{{- define "etcd-swift.memberEnv" -}}
{{- $auth := .Values.auth }}
{{- $own := list . "$(POD_NAME)" -}}
- {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
- {name: ETCD_NAME, value: $(POD_NAME)}
{{- /* The volume's first folder is open to the pod's group. The bitnami chart has the data in the same place. */}}
- {name: ETCD_DATA_DIR, value: /etcd-data/data}
- {name: ETCD_LISTEN_CLIENT_URLS, value: "{{ $auth.client.secureTransport | ternary "https" "http" }}://0.0.0.0:2379"}
- {name: ETCD_LISTEN_PEER_URLS, value: "{{ $auth.peer.secureTransport | ternary "https" "http" }}://0.0.0.0:2380"}
- {name: ETCD_LISTEN_METRICS_URLS, value: "http://0.0.0.0:2381"}
- {name: ETCD_ADVERTISE_CLIENT_URLS, value: {{ include "etcd-swift.clientURL" $own | quote }}}
- {name: ETCD_INITIAL_ADVERTISE_PEER_URLS, value: {{ include "etcd-swift.peerURL" $own | quote }}}
{{- $hasRole := include "etcd-swift.hasRole" . }}
{{- if $hasRole }}
- {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
- {name: ETCD_JOIN_STATEFUL_SET, value: {{ include "etcd-swift.fullname" . | quote }}}
{{- end }}
{{- if or $hasRole (not (include "etcd-swift.isThrowaway" .)) }}
{{- /* Five, so that the pods' template stays the same while the cluster grows. With the Role, the pods find further ones by themselves. */}}
{{- $urls := list }}
{{- range until (int (empty $hasRole | ternary (max 5 .Values.replicaCount) 5)) }}
{{- $urls = append $urls (include "etcd-swift.peerURL" (list $ (printf "%s-%d" (include "etcd-swift.fullname" $) .))) }}
{{- end }}
- {name: ETCD_JOIN, value: {{ join "," $urls | quote }}}
- {name: ETCD_JOIN_FOUNDING_FILE, value: /etc/pod/initial-cluster-state}
{{- end }}
- {name: ETCD_LEARNER_AUTO_PROMOTE, value: "true"}
{{- if $auth.rbac.create }}
- {name: ETCD_ROOT_PASSWORD, valueFrom: {{ include "etcd-swift.rootPassword" . }}}
- {name: ETCD_JOIN_USER, value: "root:$(ETCD_ROOT_PASSWORD)"}
{{- $secret := include "etcd-swift.fullname" . | quote }}
{{- if and $hasRole (not $auth.rbac.existingSecret) }}
- {name: POD_PREVIOUS_PASSWORDS, valueFrom: {secretKeyRef: {name: {{ $secret }}, key: previous-root-passwords, optional: true}}}
- {name: POD_APPLIED_PASSWORD, valueFrom: {secretKeyRef: {name: {{ $secret }}, key: applied-root-password, optional: true}}}
{{- if $auth.rbac.rootPassword }}
- {name: POD_SECRET_OF_VALUES, value: {{ $secret }}}
{{- end }}
{{- end }}
{{- if include "etcd-swift.drawsPassword" . }}
- {name: POD_RELEASE, value: {{ quote .Release.Name }}}
- {name: POD_SECRET, value: {{ $secret }}}
{{- end }}
{{- end }}
{{- if eq $auth.token.type "jwt" }}
- {name: ETCD_AUTH_TOKEN, value: "jwt,priv-key=/etc/etcd/token/key.pem,sign-method={{ $auth.token.signMethod }},ttl={{ $auth.token.ttl }}"}
{{- end }}
{{- if $auth.client.secureTransport }}
- {name: ETCD_CERT_FILE, value: /etc/etcd/client/tls.crt}
- {name: ETCD_KEY_FILE, value: /etc/etcd/client/tls.key}
{{- if $auth.client.enableAuthentication }}
- {name: ETCD_TRUSTED_CA_FILE, value: /etc/etcd/client/ca.crt}
- {name: ETCD_CLIENT_CERT_AUTH, value: "true"}
{{- else }}
{{- /* A member that joins is a client of the others. ETCD_TRUSTED_CA_FILE would make it demand certificates of its own clients. */}}
- {name: SSL_CERT_FILE, value: /etc/etcd/client/ca.crt}
{{- end }}
{{- end }}
{{- if $auth.peer.secureTransport }}
- {name: ETCD_PEER_CERT_FILE, value: /etc/etcd/peer/tls.crt}
- {name: ETCD_PEER_KEY_FILE, value: /etc/etcd/peer/tls.key}
- {name: ETCD_PEER_TRUSTED_CA_FILE, value: /etc/etcd/peer/ca.crt}
- {name: ETCD_PEER_CLIENT_CERT_AUTH, value: "true"}
{{- end }}
{{- with include "etcd-swift.peerSecret" . }}
- {name: POD_PEER_SECRET, value: {{ quote . }}}
{{- end }}
{{- /* Helm reads a number as a float, and would print a million as 1e+06. */}}
{{- $retention := .Values.autoCompactionRetention | default "" }}
{{- $defaults := dict
  "ETCD_LEARNER_AUTO_PROMOTE_AFTER" "3s"
  "ETCD_QUOTA_BACKEND_BYTES" (int64 .Values.quotaBackendBytes | toString)
  "ETCD_AUTO_COMPACTION_MODE" .Values.autoCompactionMode
  "ETCD_AUTO_COMPACTION_RETENTION" (kindIs "string" $retention | ternary $retention (int64 $retention | toString))
  "ETCD_LOG_LEVEL" .Values.logLevel }}
{{- range .Values.extraEnvVars }}{{ $defaults = omit $defaults .name }}{{ end }}
{{- include "etcd-swift.literalEnv" $defaults }}
{{- /* For `kubectl exec POD -- etcdctl`. */}}
- {name: ETCDCTL_ENDPOINTS, value: {{ include "etcd-swift.clientURL" $own | quote }}}
{{- include "etcd-swift.clientEnv" (list . "ETCDCTL") }}
{{- end }}
