apiVersion: v1
kind: Pod
metadata:
  creationTimestamp: "2026-12-29T06:35:25Z"
  generation: 1
  labels:
    app: web
    app.kubernetes.io/name: web
    tier9: "true"
    tier10: "1"
  name: sample
  namespace: shop
  uid: 7e157c2d-7d55-4437-b99a-54ff3ac7cd98
spec:
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms:
        - matchExpressions:
          - key: zone
            operator: In
            values:
            - a
            - b
  automountServiceAccountToken: false
  containers:
  - args:
    - |
      set -e
      exec nginx
    - ""
    - "8080"
    command:
    - sh
    - -c
    env:
    - name: EMPTY
    - name: PIN
      valueFrom:
        secretKeyRef:
          key: password
          name: login
          optional: false
    - name: CPU
      valueFrom:
        resourceFieldRef:
          divisor: "0"
          resource: limits.cpu
    envFrom:
    - configMapRef:
        name: settings
    image: nginx:1.27
    imagePullPolicy: IfNotPresent
    lifecycle:
      preStop:
        sleep:
          seconds: 0
    livenessProbe:
      failureThreshold: 3
      httpGet:
        httpHeaders:
        - name: Accept
          value: '*/*'
        path: /healthz
        port: http
        scheme: HTTP
      initialDelaySeconds: 5
      periodSeconds: 10
      successThreshold: 1
      timeoutSeconds: 1
    name: web
    ports:
    - containerPort: 8080
      name: http
      protocol: TCP
    readinessProbe:
      failureThreshold: 3
      periodSeconds: 10
      successThreshold: 1
      tcpSocket:
        port: 8080
      timeoutSeconds: 1
    resources:
      limits:
        cpu: "1"
        memory: 1Gi
      requests:
        cpu: 250m
        memory: 1Gi
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
      runAsUser: 0
    startupProbe:
      failureThreshold: 3
      grpc:
        port: 9090
        service: ""
      periodSeconds: 10
      successThreshold: 1
      timeoutSeconds: 1
    terminationMessagePath: /dev/termination-log
    terminationMessagePolicy: File
    volumeMounts:
    - mountPath: /tmp
      name: scratch
      readOnly: true
  dnsPolicy: ClusterFirst
  enableServiceLinks: true
  imagePullSecrets:
  - name: login
  initContainers:
  - image: busybox
    imagePullPolicy: Always
    name: side
    resources: {}
    restartPolicy: Always
    terminationMessagePath: /dev/termination-log
    terminationMessagePolicy: File
  preemptionPolicy: PreemptLowerPriority
  priority: 0
  restartPolicy: Always
  schedulerName: default-scheduler
  securityContext:
    supplementalGroups:
    - 0
    - 5000000
  serviceAccount: sample
  serviceAccountName: sample
  terminationGracePeriodSeconds: 0
  tolerations:
  - effect: NoExecute
    key: busy
    operator: Exists
    tolerationSeconds: -1
  - effect: NoExecute
    key: node.kubernetes.io/not-ready
    operator: Exists
    tolerationSeconds: 300
  - effect: NoExecute
    key: node.kubernetes.io/unreachable
    operator: Exists
    tolerationSeconds: 300
  volumes:
  - emptyDir: {}
    name: scratch
  - name: login
    secret:
      defaultMode: 420
      secretName: login
  - name: all
    projected:
      defaultMode: 420
      sources:
      - configMap:
          name: settings
      - serviceAccountToken:
          expirationSeconds: 3600
          path: token
status:
  conditions:
  - lastProbeTime: null
    lastTransitionTime: "2026-03-04T05:06:07Z"
    message: Back-off restarting the failed container web in the pod, because its
      probe has failed three times in one minute and a half
    status: "False"
    type: Ready
  containerStatuses:
  - image: nginx:1.27
    imageID: ""
    lastState: {}
    name: web
    ready: false
    restartCount: 0
    state:
      terminated:
        exitCode: -1
        finishedAt: "2026-03-04T05:06:07Z"
        startedAt: null
  phase: Running
  podIP: 10.1.0.7
  podIPs:
  - ip: 10.1.0.7
  qosClass: Burstable
  startTime: "2026-03-04T05:06:07Z"
