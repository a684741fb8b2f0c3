# docs/reference/chart-values.md describes these values. Values shared with the bitnami chart mean the same. No value is evaluated as a template.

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
  # The default is the StatefulSet's name.
  name: ""
  annotations: {}
# Without the Role: to lower replicaCount, first remove the surplus members, then set this to the previous count for that upgrade.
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
  # With false, a member's data is deleted with its pod, and a single-member cluster starts empty whenever its pod is replaced.
  enabled: true
  # Every write waits for the disk, so use the fastest class. "-" means no class, for manually created volumes.
  storageClass: ""
  # Allow three times quotaBackendBytes, plus space for the write-ahead log.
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
    # Enables authentication. Without a password or a Secret, the first pod generates a password.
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
  # The default file names match cert-manager's Secrets.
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
  # Set only one of the two. By default, one member may be unavailable.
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
    # The default is the release's namespace.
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
  # Records every change between snapshots, and keeps the changes for keepChanges.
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
  # An existing ServiceAccount, for example with a cloud identity.
  serviceAccountName: ""
  extraEnvVars: []
  resources:
    requests: {cpu: 100m, memory: 256Mi}

# The first three take the cluster's name from the ConfigMap NAME-cluster. Each recovery changes that name, so a value takes effect only once.
recovery:
  # If most volumes are lost: recover from the newest surviving member, or from the latest backup if none survived.
  lostCluster: ""
  # Replace the cluster with the backup that startFromSnapshot selects. Its data is moved aside.
  restore: ""
  # Replace a lost cluster with an empty cluster.
  startEmpty: ""
  # Restore the latest backup automatically when no pod has data.
  autoRestore: false

# Which backup a restore takes.
startFromSnapshot:
  # For a new release: `helm install` restores the first member's volume and starts no member. An upgrade with false then starts the cluster.
  enabled: false
  # A snapshot file on a volume. If these two are empty, the restore reads from the backup location.
  existingClaim: ""
  snapshotFilename: ""
  # Selects the newest backup up to this date, of the cluster with this ID.
  at: ""
  cluster: ""
  # For encrypted backups: a Secret with the private key of age under the name "identity".
  identitySecret: ""
  # Added to the revision. Earlier revisions are marked as compacted, so that watchers read all keys again.
  bumpRevision: 0

resources:
  requests: {cpu: 500m, memory: 512Mi}
  # There is no CPU limit, because a throttled member misses heartbeats and causes elections.
  limits: {memory: 4Gi}

podLabels: {}
podAnnotations: {}
# soft prefers a separate node for each member, hard requires it, and "" disables the rule. `affinity` overrides this value.
podAntiAffinityPreset: soft
affinity: {}
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
# The member of a deleted pod keeps running for up to this long while the majority needs it. Otherwise it exits within seconds.
terminationGracePeriodSeconds: 600

# These two apply to all pods of the chart.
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
