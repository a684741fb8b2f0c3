# Values shared with the bitnami chart mean the same. No value is evaluated as a template.
# `make references` writes docs/reference/chart-values.md from this file: a comment describes all values up to the next comment.

# The number of members, up to 9. Three survive one failure, five survive two. 0 stops the cluster and keeps its data.
replicaCount: 3
# `RollingUpdate` by default. With `type: OnDelete`, a member gets new settings only when you delete its pod.
updateStrategy: {}

rbac:
  # Creates the Role with which the pods run the cluster. Without it, you bootstrap, shrink and update manually.
  # See docs/reference/kubernetes-details.md#the-role.
  create: true
  # If true, you supply the Roles and their bindings, and the pods keep running the cluster. This takes precedence over `rbac.create`.
  useExisting: false
# The members' service account. The default name is the StatefulSet's name.
serviceAccount:
  create: true
  name: ""
  annotations: {}
# Without the Role: to lower `replicaCount`, first remove the surplus members, then set this to the previous count for that upgrade.
scaleDownFrom: 0

# The names, labels and annotations of the objects.
nameOverride: ""
fullnameOverride: ""
commonLabels: {}
commonAnnotations: {}
# The DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local

# The image for all pods. A digest (`sha256:…`) takes the place of the tag.
image:
  registry: ""
  repository: etcd-swift
  tag: latest
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

persistence:
  # If false, a member's data is deleted with its pod, and a single-member cluster starts empty whenever its pod is replaced.
  enabled: true
  # Each member's PersistentVolumeClaim, which Kubernetes does not allow you to change later. Every write waits for the disk, so use the fastest
  # class. The class `-` means no class, for manually created volumes. For the size, see docs/guide/sizing.md#disk.
  storageClass: ""
  size: 8Gi
  accessModes: [ReadWriteOnce]
  annotations: {}
  labels: {}
  selector: {}

# The database size at which writes are rejected.
quotaBackendBytes: 2147483648
# `periodic` or `revision`, and the history to keep: in hours, as a duration such as `30m`, or in revisions. By default, all history is kept.
autoCompactionMode: ""
autoCompactionRetention: ""
# The members' `--log-level`.
logLevel: info
# Further settings of the members as `ETCD_` variables: from a list as in a container's `env`, from a ConfigMap, and from a Secret.
extraEnvVars: []
extraEnvVarsCM: ""
extraEnvVarsSecret: ""

auth:
  rbac:
    # Requires clients to log in.
    create: true
    # Allows `auth.rbac.create` to be false.
    allowNoneAuthentication: true
    # Root's password, or the Secret and key from which to read it. The default key is `etcd-root-password`. Without a password or a Secret, the
    # first pod generates a password. See docs/guide/kubernetes.md#choose-the-root-password.
    rootPassword: ""
    existingSecret: ""
    existingSecretPasswordKey: ""
  # The token type is `simple` or `jwt`. The other values apply only to `jwt`, whose tokens are signed with the private key from your Secret.
  token:
    type: simple
    privateKey:
      existingSecret: ""
      filename: jwt-token.pem
    signMethod: RS256
    ttl: 10m
  # TLS for clients. The file names are the keys in the Secret, and their defaults match cert-manager. See docs/guide/kubernetes.md#enable-tls.
  client:
    secureTransport: false
    existingSecret: ""
    certFilename: tls.crt
    certKeyFilename: tls.key
    caFilename: ca.crt
    # Requires client certificates.
    enableAuthentication: false
  # Your own certificates for TLS between members. By default, the pods of a new cluster generate certificates, which needs the Role.
  # See docs/reference/kubernetes-details.md#tls-between-members.
  peer:
    secureTransport: false
    existingSecret: ""
    certFilename: tls.crt
    certKeyFilename: tls.key
    caFilename: ca.crt

# The Service that clients connect to.
service:
  type: ClusterIP
  ports:
    client: 2379
  annotations: {}

# The PodDisruptionBudget. Set only one of the two limits. By default, one member may be unavailable. With three or more members, the chart rejects
# a budget that does not preserve a majority.
pdb:
  create: true
  minAvailable: ""
  maxUnavailable: ""

metrics:
  # Adds annotations that tell Prometheus about the pods. The pods serve `/metrics` on port 2381 in any case.
  enabled: false
  podAnnotations:
    prometheus.io/scrape: "true"
    prometheus.io/port: "2381"
  # Creates PodMonitors for the members and the backup pod, by default in the release's namespace. Requires `metrics.enabled`.
  podMonitor:
    enabled: false
    namespace: ""
    interval: 30s
    scrapeTimeout: 10s
    additionalLabels: {}
    relabelings: []
  # Creates a PrometheusRule. Requires `metrics.enabled`. `ruleFile` takes the text of a rule file; see docs/guide/kubernetes.md#metrics.
  prometheusRule:
    enabled: false
    namespace: ""
    additionalLabels: {}
    ruleFile: ""
    rules: []

backup:
  # Runs `etcd-backup` at this interval, and keeps this many backups. See docs/guide/backups.md#schedule-backups-on-kubernetes.
  enabled: false
  interval: 1h
  keepHourly: 24
  keepDaily: 7
  keepWeekly: 4
  # Records every change between snapshots, and keeps the changes for this long. See docs/reference/continuous-backups.md.
  continuous: false
  keepChanges: 24h
  # Compresses the backups, and encrypts them with these public keys (`age1…`).
  compress: false
  encryptTo: []
  # The volume that stores the backups.
  persistence:
    existingClaim: ""
    storageClass: ""
    size: 20Gi
  # Stores the backups in `s3://bucket/prefix` instead of a volume. The Secret holds `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`.
  s3:
    url: ""
    endpoint: ""
    region: ""
    existingSecret: ""
  # Settings for the backup pod. The service account must exist, and can have a cloud identity, for example.
  serviceAccountName: ""
  extraEnvVars: []
  resources:
    requests: {cpu: 100m, memory: 256Mi}

recovery:
  # If most volumes are lost, recovers from the newest surviving member, or from the latest backup if none survived. This value and the next two
  # take the cluster's name from the ConfigMap `NAME-cluster`. Each recovery changes that name, so a value takes effect only once.
  lostCluster: ""
  # Replaces the cluster with the backup that `startFromSnapshot` selects, and moves its data aside. See docs/guide/restore.md#restore-on-kubernetes.
  restore: ""
  # Replaces a lost cluster with an empty cluster.
  startEmpty: ""
  # Restores the latest backup automatically when no pod has data.
  autoRestore: false

startFromSnapshot:
  # For a new release: `helm install` restores the first member's volume and starts no member. An upgrade with false then starts the cluster.
  enabled: false
  # A snapshot file on a volume. If these two are empty, a restore reads from the backup location.
  existingClaim: ""
  snapshotFilename: ""
  # Selects the newest backup up to this date, of the cluster with this ID. A date needs a time zone, as in 2026-12-21T10:00Z.
  at: ""
  cluster: ""
  # For encrypted backups: a Secret with the private key under the name `identity`.
  identitySecret: ""
  # Added to the revision, which is then marked as compacted. With 0, the revision exceeds that of the backup and of the replaced cluster by 1000000000.
  bumpRevision: 0

# CPU and memory for each member. There is no CPU limit, because a throttled member misses heartbeats and causes elections.
resources:
  requests: {cpu: 500m, memory: 512Mi}
  limits: {memory: 4Gi}

# The placement of the members. `soft` prefers a separate node for each member, `hard` requires it, and `""` disables the rule. `affinity`
# overrides the preset.
podAntiAffinityPreset: soft
affinity: {}
topologySpreadConstraints: []
# The member of a deleted pod keeps running for up to this long while the majority needs it. Otherwise it exits within seconds.
terminationGracePeriodSeconds: 600

# These apply to all pods.
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""

# These apply to all pods. Set `enabled: false` to let the platform choose the security context.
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
