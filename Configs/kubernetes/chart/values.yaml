# docs/start/kubernetes.md describes these values. Where a name is that of the bitnami chart, it means the same. No value is evaluated as a template.

# The number of members. Three survive one failure, five survive two.
replicaCount: 3
# RollingUpdate by default. With type: OnDelete, a member gets new settings when you delete its pod.
updateStrategy: {}

# The Role with which the pods run the cluster. Without it you bootstrap, shrink and update by hand.
rbac:
  create: true
  # true: you supply the Roles and their bindings, and the pods keep running the cluster. This takes precedence over create.
  useExisting: false
serviceAccount:
  create: true
  # By default that of the StatefulSet.
  name: ""
  annotations: {}
# Without the Role: to lower replicaCount, first remove the members that go, then give the earlier count here for that one upgrade.
scaleDownFrom: 0

nameOverride: ""
fullnameOverride: ""
clusterDomain: cluster.local
commonLabels: {}
commonAnnotations: {}

image:
  registry: ""
  repository: etcd-swift
  tag: latest
  # sha256:…, in place of the tag.
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

persistence:
  # With false, a member's data ends with its pod, and a cluster of one member begins empty whenever its pod is replaced.
  enabled: true
  # Every write waits until the disk has it: take the fastest class there is. "-" is no class, for volumes that were made by hand.
  storageClass: ""
  # Three times quotaBackendBytes, and the log beside it.
  size: 8Gi
  accessModes: [ReadWriteOnce]
  annotations: {}
  labels: {}
  selector: {}

# The database's size at which writes are refused.
quotaBackendBytes: 2147483648
# periodic or revision; and the history to keep, in hours, as a duration such as 30m, or in revisions. By default all of it is kept.
autoCompactionMode: ""
autoCompactionRetention: ""
logLevel: info
# Further settings of the members, as in a container's `env`; and a ConfigMap and a Secret that hold more of them.
extraEnvVars: []
extraEnvVarsCM: ""
extraEnvVarsSecret: ""

auth:
  rbac:
    # Clients need a login. Without a password or a Secret, the first pod draws a password.
    create: true
    # With false, the chart refuses create: false.
    allowNoneAuthentication: true
    rootPassword: ""
    existingSecret: ""
    # By default etcd-root-password.
    existingSecretPasswordKey: ""
  token:
    # simple, or jwt with the private key from a Secret.
    type: simple
    privateKey:
      existingSecret: ""
      filename: jwt-token.pem
    signMethod: RS256
    ttl: 10m
  # The names of the files are those of cert-manager.
  client:
    secureTransport: false
    existingSecret: ""
    # Every client needs a certificate.
    enableAuthentication: false
    certFilename: tls.crt
    certKeyFilename: tls.key
    caFilename: ca.crt
  # With TLS, members always demand certificates of each other.
  peer:
    secureTransport: false
    existingSecret: ""
    certFilename: tls.crt
    certKeyFilename: tls.key
    caFilename: ca.crt

service:
  type: ClusterIP
  ports:
    client: 2379
  annotations: {}

pdb:
  create: true
  # One of the two. By default one member may be away.
  minAvailable: ""
  maxUnavailable: ""

metrics:
  # Tells Prometheus about the pods. They serve /metrics at port 2381 in any case.
  enabled: false
  podAnnotations:
    prometheus.io/scrape: "true"
    prometheus.io/port: "2381"
  podMonitor:
    enabled: false
    # By default that of the release.
    namespace: ""
    interval: 30s
    scrapeTimeout: 10s
    additionalLabels: {}
    relabelings: []
  prometheusRule:
    enabled: false
    namespace: ""
    additionalLabels: {}
    # The text of a rule file: --set-file metrics.prometheusRule.ruleFile=Configs/prometheus-rules.yaml
    ruleFile: ""
    rules: []

# etcd-backup, which verifies each backup by restoring it. It writes to S3 if s3.url is set, and otherwise to a volume.
backup:
  enabled: false
  interval: 1h
  keepHourly: 24
  keepDaily: 7
  keepWeekly: 4
  # Records all changes between the snapshots, and keeps those of so long.
  continuous: false
  keepChanges: 24h
  compress: false
  # Public keys of age (age1...).
  encryptTo: []
  persistence:
    existingClaim: ""
    storageClass: ""
    size: 20Gi
  s3:
    # s3://bucket/prefix
    url: ""
    endpoint: ""
    region: ""
    # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
    existingSecret: ""
  # An existing account, for credentials that come with it.
  serviceAccountName: ""
  extraEnvVars: []
  resources:
    requests: {cpu: 100m, memory: 256Mi}

# The first three take the cluster's name, which is in the ConfigMap NAME-cluster. The name changes with each recovery, so a value counts once.
recovery:
  # Most volumes are lost: go on from the newest survivor, or without one from the latest backup.
  lostCluster: ""
  # Replace the cluster with the backup that startFromSnapshot selects. Its data is moved aside.
  restore: ""
  # Give a lost cluster up, and begin empty.
  startEmpty: ""
  # Restore the latest backup unasked when no pod has data.
  autoRestore: false

# Which backup a restore takes.
startFromSnapshot:
  # For a new release: `helm install` restores the first member's volume and starts no member. An upgrade with false then starts the cluster.
  enabled: false
  # A snapshot file on a volume. Without these two, the source is the place of the backups.
  existingClaim: ""
  snapshotFilename: ""
  # Which backup: the newest by that date, and of the cluster with that id.
  at: ""
  cluster: ""
  # For encrypted backups: a Secret with the private key of age under the name "identity".
  identitySecret: ""
  # Is added to the revision, and the earlier ones count as compacted, so that watchers list anew.
  bumpRevision: 0

resources:
  requests: {cpu: 500m, memory: 512Mi}
  # There is no limit on processor time: a member that is held up misses its heartbeats, and the cluster elects another leader.
  limits: {memory: 4Gi}

podLabels: {}
podAnnotations: {}
# Each member on a machine of its own: soft if there are enough, hard in any case, or "". `affinity` takes its place.
podAntiAffinityPreset: soft
affinity: {}
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
# The member of a deleted pod goes on for at most this long while the majority needs it. Otherwise it ends within seconds.
terminationGracePeriodSeconds: 600

# These two hold for all pods of the chart.
podSecurityContext:
  enabled: true
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
containerSecurityContext:
  enabled: true
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
  seccompProfile: {type: RuntimeDefault}
