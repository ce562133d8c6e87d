# Four installations of 0.6.0: without values, with a copy of values.yaml, with every feature, and with the demonstration login.
{}
---
image:
  repository: columba
  tag: ''
  pullPolicy: IfNotPresent
  pullSecrets: []
clusterName: columba
datacenter: dc1
replicationFactor: 3
clusterDomain: cluster.local
fullnameOverride: ''
pods:
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ''
  serviceAccount:
    name: ''
    create: false
    annotations: {}
    automount: false
  extraEnv: []
  extraEnvFrom: []
  extraVolumes: []
  extraVolumeMounts: []
  sidecars: []
nodes:
  count: null
  zones: []
  zoneLabel: topology.kubernetes.io/zone
  antiAffinity: preferred
  imageTag: ''
  storage: {size: 10Gi, className: ''}
  config:
    limits: {identity_writes_per_s: 200, identity_bytes_per_h: 2GiB}
  configSecret: ''
  restartPauseSeconds: 35
  resources:
    requests: {cpu: 100m, memory: 1Gi}
    limits: {memory: 1Gi}
gateway:
  replicas: 1
  jwtSecret: ''
  tunnels: true
  shutdownDelaySeconds: 10
  extraArgs: []
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 1Gi}
relay:
  contact: ''
  extraArgs: []
  storage: {size: 1Gi, className: ''}
  resources:
    requests: {cpu: 10m, memory: 128Mi}
    limits: {memory: 512Mi}
webChat:
  enabled: false
  extraArgs: []
  resources:
    requests: {cpu: 10m, memory: 128Mi}
    limits: {memory: 512Mi}
oidc: {issuer: '', clientId: columba, existingSecret: '', userClaim: ''}
webhooks: {url: ''}
sendCheck: {url: ''}
tools:
  enabled: true
  waitSeconds: 21600
  resources:
    requests: {cpu: 10m, memory: 32Mi}
    limits: {memory: 256Mi}
s3: {endpoint: '', region: us-east-1, credentialsSecret: ''}
backup: {destination: '', schedule: 0 * * * *, verifySchedule: 30 3 * * *, keep: 48, journal: 4h}
restore: {from: '', label: '', until: '', takeOver: false}
ingress:
  host: ''
  className: ''
  tlsSecret: ''
  pathType: Prefix
  annotations: {}
monitoring:
  podMonitor: false
  alerts: false
  dashboard: false
  labels: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
openShift: null
---
image:
  repository: example.com:5000/columba
  pullSecrets: [pull]
nodes:
  count: 4
  zones: [a, b, '3']
  antiAffinity: required
  imageTag: 0.4.0
  configSecret: push
  storage: {className: fast, size: 20Gi}
  extraVolumes:
  - name: extra
    emptyDir: {}
  extraVolumeMounts:
  - {name: extra, mountPath: /extra}
  config:
    push_command: echo '$(HOME)' $$
    keyspace: {name: talk}
    limits: {sessions: 2000000, identity_writes_per_s: 0}
gateway:
  jwtSecret: login
  extraArgs: [--cors-origin=*]
  extraVolumes:
  - name: extra
    emptyDir: {}
  extraVolumeMounts:
  - {name: extra, mountPath: /extra}
s3: {endpoint: 'https://s3.example.com', credentialsSecret: s3}
backup: {destination: 's3://bucket/new'}
restore: {from: 's3://bucket/old', until: '2026-12-24T17:30:00Z'}
ingress: {host: chat.example.com, tlsSecret: tls, className: public}
monitoring:
  podMonitor: true
  alerts: true
  dashboard: true
  labels: {team: chat}
clusterName: talk
datacenter: north
clusterDomain: example.internal
relay:
  contact: mailto:ops@example.com
  extraArgs: ['--allow-endpoint=https://push.example.com']
  storage: {size: 2Gi, className: fast}
webChat: {enabled: true}
webhooks: {url: 'https://app.example.com/events'}
sendCheck: {url: 'https://app.example.com/check'}
fullnameOverride: talk
openShift: true
oidc: {issuer: 'https://id.example.com', clientId: chat, existingSecret: oidc, userClaim: oid}
pods:
  podLabels: {team: chat}
  podAnnotations: {note: chat}
  nodeSelector: {pool: chat}
  tolerations:
  - {operator: Exists}
  priorityClassName: high
  serviceAccount:
    name: chat
    create: true
    annotations: {role: chat}
    automount: true
  extraEnv:
  - {name: TZ, value: UTC}
  extraEnvFrom:
  - secretRef: {name: more}
  sidecars:
  - {name: proxy, image: proxy}
---
relay: {contact: 'mailto:ops@example.com'}
webChat: {enabled: true}
webhooks: {url: 'https://app.example.com/events'}
sendCheck: {url: 'https://app.example.com/check'}
