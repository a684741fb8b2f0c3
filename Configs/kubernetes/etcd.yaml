# A cluster of etcd members in Kubernetes (1.27 or later). Put your image's name below, then:
#
#   kubectl apply -f Configs/kubernetes/etcd.yaml
#   kubectl scale statefulset etcd --replicas=3
#
# The pods bootstrap the cluster, follow the scale, update in turn and replace a member whose volume is lost. One that waits says why in
# `kubectl describe pod`. docs/guide/kubernetes.md has the rest, and the Helm chart with values for client TLS, a root password and backups.
apiVersion: v1
kind: ServiceAccount
metadata: {name: etcd, labels: {app: etcd}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: etcd, labels: {app: etcd}}
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [etcd], verbs: [get]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [etcd-cluster], verbs: [get, create, patch]}
  - apiGroups: [""]
    resources: [pods]
    resourceNames: [etcd-0, etcd-1, etcd-2, etcd-3, etcd-4, etcd-5, etcd-6, etcd-7, etcd-8]
    verbs: [get]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames: [data-etcd-0, data-etcd-1, data-etcd-2, data-etcd-3, data-etcd-4, data-etcd-5, data-etcd-6, data-etcd-7, data-etcd-8]
    verbs: [get, patch]
  - {apiGroups: [""], resources: [events], verbs: [create]}
  - {apiGroups: [""], resources: [secrets], resourceNames: [etcd-peer-identity], verbs: [get, create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: etcd, labels: {app: etcd}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: etcd}
subjects: [{kind: ServiceAccount, name: etcd}]
---
apiVersion: v1
kind: Service
metadata: {name: etcd-members, labels: {app: etcd}}
spec:
  # The names under which the members know each other, such as etcd-0.etcd-members. They must exist before a member is ready: it is ready
  # only when it has found the others.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: etcd}
  ports:
    - {name: client, port: 2379}
    - {name: peer, port: 2380}
    - {name: metrics, port: 2381}
---
apiVersion: v1
kind: Service
metadata: {name: etcd, labels: {app: etcd}}
spec:
  # For clients: http://etcd:2379 leads to a member that is ready.
  selector: {app: etcd}
  ports:
    - {name: client, port: 2379}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: etcd, labels: {app: etcd}}
spec:
  # Of any size from three on, the cluster still writes with one member away.
  maxUnavailable: 1
  selector: {matchLabels: {app: etcd}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: etcd, labels: {app: etcd}}
spec:
  serviceName: etcd-members
  # No number of replicas stands here: `kubectl apply` of this file must not take members away. It begins with one.
  # After a power cut no member is ready before a majority runs, so none may wait for the one before it.
  podManagementPolicy: Parallel
  # With that policy, a rolling update ends a pod while one with a lower number is not ready. Without the Role, choose OnDelete.
  # Without a partition, a pod that is deleted during an update may come back with the earlier template.
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  # Nothing deletes data but an operator.
  persistentVolumeClaimRetentionPolicy: {whenScaled: Retain, whenDeleted: Retain}
  selector: {matchLabels: {app: etcd}}
  template:
    metadata:
      labels: {app: etcd}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "2381"}
    spec:
      # The member of a deleted pod goes on for at most this long while the majority needs it. Otherwise it ends within seconds.
      terminationGracePeriodSeconds: 600
      # Kubernetes would add variables such as ETCD_PORT, which a member takes for its settings.
      enableServiceLinks: false
      serviceAccountName: etcd
      automountServiceAccountToken: true
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          # Each member on a machine of its own, if there are enough.
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: etcd}}}
      containers:
        - name: etcd
          image: etcd-swift:latest
          imagePullPolicy: IfNotPresent
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: DOMAIN, value: etcd-members.$(POD_NAMESPACE).svc}
            - {name: ETCD_NAME, value: $(POD_NAME)}
            # A folder of its own: the volume's first one is open to the pod's group.
            - {name: ETCD_DATA_DIR, value: /etcd-data/$(POD_NAME)}
            - {name: ETCD_LISTEN_CLIENT_URLS, value: "http://0.0.0.0:2379"}
            - {name: ETCD_LISTEN_PEER_URLS, value: "http://0.0.0.0:2380"}
            - {name: ETCD_LISTEN_METRICS_URLS, value: "http://0.0.0.0:2381"}
            - {name: ETCD_ADVERTISE_CLIENT_URLS, value: "http://$(POD_NAME).$(DOMAIN):2379"}
            - {name: ETCD_INITIAL_ADVERTISE_PEER_URLS, value: "http://$(POD_NAME).$(DOMAIN):2380"}
            - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
            - {name: ETCD_JOIN_STATEFUL_SET, value: etcd}
            # The pods generate certificates, and share their CA in this Secret. A new cluster then uses https in place of http on port 2380.
            - {name: POD_PEER_SECRET, value: etcd-peer-identity}
            # These two count where the API server cannot be asked.
            - name: ETCD_JOIN
              value: "http://etcd-0.$(DOMAIN):2380,http://etcd-1.$(DOMAIN):2380,http://etcd-2.$(DOMAIN):2380,http://etcd-3.$(DOMAIN):2380,http://etcd-4.$(DOMAIN):2380"
            - {name: ETCD_JOIN_FOUNDING_FILE, value: /etc/pod/initial-cluster-state}
            # With users and roles: name:password of a user with the role root.
            # - {name: ETCD_JOIN_USER, valueFrom: {secretKeyRef: {name: etcd-root, key: user}}}
            - {name: ETCD_LEARNER_AUTO_PROMOTE, value: "true"}
            - {name: ETCD_LEARNER_AUTO_PROMOTE_AFTER, value: 3s}
            # The database's size at which writes are refused. The volume has to hold it three times, and the log beside it: a member that needs
            # the leader's database keeps its own until it has imported that one.
            - {name: ETCD_QUOTA_BACKEND_BYTES, value: "2147483648"}
            # Your own certificates: mount a Secret, write https in the addresses above (not in that for metrics), and name the files in
            # ETCD_CERT_FILE, ETCD_KEY_FILE, ETCD_TRUSTED_CA_FILE and the same with ETCD_PEER_. Changed files are read again.
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          # The member of an earlier image does not answer while it waits for its cluster. It must not be ended for that.
          startupProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 43200}
          # Alive, not "has a majority": to end members that lack one would keep them from ever finding it.
          # A hung member ignores SIGTERM, so the probe has a shorter grace period than the pod.
          livenessProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6, terminationGracePeriodSeconds: 30}
          readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 2, timeoutSeconds: 5}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            requests: {cpu: 500m, memory: 512Mi}
            # There is no limit on processor time: a member that is held up misses its heartbeats, and the cluster elects another leader.
            limits: {memory: 4Gi}
          volumeMounts:
            - {name: data, mountPath: /etcd-data}
            - {name: pod, mountPath: /etc/pod}
            - {name: generated, mountPath: /etc/etcd/peer}
      volumes:
        - {name: generated, emptyDir: {}}
        - name: pod
          downwardAPI:
            items: [{path: initial-cluster-state, fieldRef: {fieldPath: "metadata.annotations['initial-cluster-state']"}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        # Every write waits until the disk has it: take the fastest class there is.
        # storageClassName: fast
        resources: {requests: {storage: 8Gi}}
