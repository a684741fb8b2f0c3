action: Read
apiVersion: v1
eventTime: "2026-03-04T05:06:07.080900Z"
firstTimestamp: null
involvedObject:
  kind: Secret
  name: login
  namespace: shop
kind: Event
lastTimestamp: null
message: Back-off restarting the failed container web in the pod, because its probe
  has failed three times in one minute and a half
metadata:
  creationTimestamp: "2026-12-29T06:35:25Z"
  labels:
    app: web
    app.kubernetes.io/name: web
    tier9: "true"
    tier10: "1"
  name: sample
  namespace: shop
  uid: 6f4acab6-c82b-43bd-a224-2363ee115bbc
reason: Failed
reportingComponent: example.com/a
reportingInstance: a
source: {}
type: Warning
