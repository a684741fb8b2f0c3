apiVersion: v1
kind: Service
metadata:
  {{- include "etcd-swift.metadata" (dict "root" . "component" "etcd" "suffix" "-headless") | nindent 2 }}
spec:
  # The names under which the members know each other. They must exist before a member is ready: it is ready only when it has found the others.
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "etcd-swift.selector" (list . "etcd") | nindent 4 }}
  ports:
    - {name: client, port: 2379}
    - {name: peer, port: 2380}
    - {name: metrics, port: 2381}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "etcd-swift.metadata" (dict "root" . "component" "etcd" "annotations" .Values.service.annotations) | nindent 2 }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "etcd-swift.selector" (list . "etcd") | nindent 4 }}
  ports:
    - {name: client, port: {{ int .Values.service.ports.client }}, targetPort: client}
