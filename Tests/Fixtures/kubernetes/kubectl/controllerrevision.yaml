apiVersion: apps/v1
data:
  spec:
    template:
      $patch: replace
      list:
      - - 1
        - 2
      - []
      - {}
      - null
kind: ControllerRevision
metadata:
  creationTimestamp: "2026-12-29T06:35:25Z"
  labels:
    app: web
    app.kubernetes.io/name: web
    tier9: "true"
    tier10: "1"
  name: sample
  namespace: shop
  uid: fd6361c5-97cf-4b6b-8f75-2c9a1a860252
revision: 0
