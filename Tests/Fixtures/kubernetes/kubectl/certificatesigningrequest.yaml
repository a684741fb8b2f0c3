apiVersion: certificates.k8s.io/v1
kind: CertificateSigningRequest
metadata:
  creationTimestamp: "2026-12-29T06:35:26Z"
  labels:
    app: web
    app.kubernetes.io/name: web
    tier9: "true"
    tier10: "1"
  name: sample
  uid: f1aef392-3ad3-4e14-8bd4-0ccee0d48d38
spec:
  groups:
  - system:masters
  - system:authenticated
  request: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlHTE1EOENBUUF3RERFS01BZ0dBMVVFQXd3QllUQXFNQVVHQXl0bGNBTWhBT1Y2T2RRMnNCc2p1VjM4cGpQUwpxdVo5Y2hQYzJiTDdVL1BQOHd0d2dDbHpvQUF3QlFZREsyVndBMEVBR0pJeUtzbmtpR0VlMWV6a3lsWm4zeUMxCjgxazk2b0dSeVFnbi9tOGIyNCtZRWRaQWRVVythNUpOVTFlV2FPUHRtK0liUlR3QWxXdmtpdzNmUDZEU0F3PT0KLS0tLS1FTkQgQ0VSVElGSUNBVEUgUkVRVUVTVC0tLS0tCg==
  signerName: example.com/signer
  uid: admin
  usages:
  - client auth
  username: admin
status: {}
