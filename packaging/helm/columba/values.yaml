# docs/how-to/kubernetes.md has the procedures. A value marked "fixed" cannot change once the cluster exists.

image:
  # Built from packaging/container/Dockerfile. Without a tag.
  repository: columba
  # Empty: the chart's release.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# Fixed. A restored cluster needs the name of the cluster that was backed up.
clusterName: columba
# Fixed.
datacenter: dc1
# Fixed. To change a running cluster's factor, use `columbactl alter replication`.
replicationFactor: 3
# Kubernetes's DNS domain.
clusterDomain: cluster.local
# Fixed. The prefix of every object's name. A parent chart that has this one twice gives each its own.
fullnameOverride: ""

# Settings of all pods. `nodes`, `gateway`, `relay`, `webChat` and `tools` take the same keys for their own pods.
# Their maps and lists add to these, and their other values replace these.
pods:
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  # The jobs `prepare` and `finish`, and the test, always have accounts of their own.
  serviceAccount:
    # An existing account, or the name of the one to create.
    name: ""
    create: false
    # Such as eks.amazonaws.com/role-arn. They imply `create`.
    annotations: {}
    # Whether the pod gets a token for Kubernetes's API.
    automount: false
  extraEnv: []
  extraEnvFrom: []
  extraVolumes: []
  extraVolumeMounts: []
  # Containers that start before the pod's own and stop after it. They need Kubernetes 1.29.
  sidecars: []

nodes:
  # Raising it joins nodes. Lowering it decommissions the last ones and deletes their volumes.
  # Unset means three, but an upgrade then removes no node, so that forgotten values cannot shrink a cluster.
  count: null
  # The nodes take these zones in turn, and each zone is a rack. A node's zone is fixed.
  zones: []
  zoneLabel: topology.kubernetes.io/zone
  # Whether a machine of its own is `preferred` or `required` for each node.
  antiAffinity: preferred
  # Keeps the nodes on another release than the gateway and the jobs. Empty: image.tag.
  imageTag: ""
  storage:
    size: 10Gi
    # Empty: the default class.
    className: ""
  # Keys of docs/reference/configuration.md, except those that the chart sets.
  config:
    limits:
      identity_writes_per_s: 200
      identity_bytes_per_h: 2GiB
  # A Secret whose key `config.yaml` has further top-level keys, such as data_key_command.
  configSecret: ""
  # The pause between two nodes' restarts, in which clients learn the first one's new address.
  # Make it longer than the TTL of Kubernetes's DNS.
  restartPauseSeconds: 35
  # A node plans with three quarters of its memory limit.
  resources:
    requests: {cpu: 100m, memory: 1Gi}
    limits: {memory: 1Gi}

gateway:
  # 0: no gateway.
  replicas: 1
  # A Secret whose key `jwt.key` verifies tokens. Empty: a generated HS256 secret.
  jwtSecret: ""
  # Whether devices that encrypt end to end can open tunnels.
  tunnels: true
  # How long a stopping gateway keeps serving, while its Service and the Ingress withdraw it.
  shutdownDelaySeconds: 10
  # Options of `columba-gateway serve`, such as --cors-origin=https://chat.example.com.
  extraArgs: []
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 1Gi}

# The push relay. The nodes post their notifications to it.
relay:
  # Where push services can reach you, such as mailto:ops@example.com. Empty: no relay.
  contact: ""
  # Options of `columba-relay`, such as --fcm-key=/keys/fcm.json. Mount such files with extraVolumes.
  extraArgs: []
  # The volume of its queue.
  storage:
    size: 1Gi
    # Empty: the nodes' class.
    className: ""
  resources:
    requests: {cpu: 10m, memory: 128Mi}
    limits: {memory: 512Mi}

# The encrypted messenger of examples/web_chat. With oidc.issuer, it has as many replicas as the gateway.
# Without, it has a demonstration login, which only `kubectl port-forward` reaches.
webChat:
  enabled: false
  # Options of `columba-web-chat`, such as --oidc-prompt=login.
  extraArgs: []
  resources:
    requests: {cpu: 10m, memory: 128Mi}
    limits: {memory: 512Mi}

# The OpenID provider at which users sign in.
oidc:
  # Such as https://id.example.com. Empty: no provider.
  issuer: ""
  # The application's id at the provider, which tokens must name as their audience.
  clientId: columba
  # A Secret whose key `client-secret` the web chat shows to the provider. Empty: a public client.
  existingSecret: ""
  # The claim that names the user. Empty: sub.
  userClaim: ""

webhooks:
  # Where the gateways post events. It makes 24h the default of nodes.config.change_retention. Empty: no webhooks.
  url: ""

sendCheck:
  # Where the nodes ask whether a message may be stored. Empty: no check.
  url: ""

# The chart's jobs, and a pod for `kubectl exec … -- columbactl`.
tools:
  # Whether that pod runs. It holds the operator's identity.
  enabled: true
  # How long a job waits for one ring change, restore or restart.
  waitSeconds: 21600
  resources:
    requests: {cpu: 10m, memory: 32Mi}
    limits: {memory: 256Mi}

# The store for backups and restores.
s3:
  endpoint: ""
  region: us-east-1
  # A Secret whose key `credentials` is an AWS credentials file with one profile.
  # Empty: the role of nodes.serviceAccount.
  credentialsSecret: ""

backup:
  # s3://BUCKET/PREFIX. Empty: no backups.
  destination: ""
  schedule: "0 * * * *"
  verifySchedule: "30 3 * * *"
  keep: 48
  # For point-in-time restores, this must be longer than the interval between backups.
  journal: 4h

# Applies only while a new cluster is created, so it can stay in your values.
restore:
  # s3://BUCKET/PREFIX
  from: ""
  # A backup's label, or else a time such as 2026-12-24T17:30:00Z. Without either, the newest backup.
  label: ""
  until: ""
  # Lets the scheduled backups continue in the old cluster's destination. Set it only if the old cluster is gone.
  takeOver: false
  # Set these only when a failed restore asks for the option of the same name. earlierRestore is real or trial.
  acceptOldLedger: false
  withoutLedger: false
  earlierRestore: ""

ingress:
  # Empty: no Ingress.
  host: ""
  className: ""
  tlsSecret: ""
  # One path contains dots, which some controllers accept only as ImplementationSpecific.
  pathType: Prefix
  annotations: {}

monitoring:
  # These two need the Prometheus Operator. The alerts cover every cluster that a Prometheus scrapes.
  podMonitor: false
  alerts: false
  # A ConfigMap with the label grafana_dashboard.
  dashboard: false
  labels: {}

# For all pods. The programs run as any user.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
# Whether to leave out those three ids, so that OpenShift assigns them. Unset: if the cluster is OpenShift.
openShift: null
