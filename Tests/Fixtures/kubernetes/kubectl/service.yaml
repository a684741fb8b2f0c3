apiVersion: v1
kind: Service
metadata:
  creationTimestamp: "2026-12-29T06:35:25Z"
  labels:
    app: web
    app.kubernetes.io/name: web
    tier9: "true"
    tier10: "1"
  name: sample
  namespace: shop
  uid: 312fcab6-f3eb-4d75-8fac-080fe8fa681b
spec:
  clusterIP: 10.96.0.239
  clusterIPs:
  - 10.96.0.239
  externalTrafficPolicy: Cluster
  internalTrafficPolicy: Cluster
  ipFamilies:
  - IPv4
  ipFamilyPolicy: SingleStack
  ports:
  - name: a
    nodePort: 31876
    port: 80
    protocol: TCP
    targetPort: http
  - name: b
    nodePort: 31630
    port: 443
    protocol: TCP
    targetPort: 443
  selector:
    app: web
  sessionAffinity: ClientIP
  sessionAffinityConfig:
    clientIP:
      timeoutSeconds: 10800
  type: NodePort
status:
  loadBalancer: {}
