{{- /*
Each node has a StatefulSet of its own, because the pods of one StatefulSet can have neither their own Secrets nor their
own zones. Kubernetes would restart all of them at once, so they update OnDelete, and scripts/finish.sh restarts them.
*/}}
{{- define "columba.nodeContainer" -}}
{{- $ := first . }}
{{- $node := last . }}
{{- $config := merge (dict "node_name" $node.name "advertise" $node.address "rack" $node.rack) (include "columba.config" $ | fromJson) -}}
command: [bash, /etc/columba/scripts/node.sh]
env:
  - {name: CONFIG, value: {{ include "columba.literal" (toJson $config) }}}
  - {name: GENERATED_KEYS, value: {{ include "columba.generatedKeys" $ | quote }}}
volumeMounts:
  - {name: data, mountPath: /var/lib/columba}
  - {name: tmp, mountPath: /tmp}
  - {name: keys, mountPath: /etc/columba/keys}
  - {name: state, mountPath: /etc/columba/state}
  - {name: scripts, mountPath: /etc/columba/scripts}
  {{- if $.Values.s3.credentialsSecret }}
  - {name: s3, mountPath: /etc/columba/s3}
  {{- end }}
  {{- if $.Values.nodes.configSecret }}
  - {name: secret, mountPath: /etc/columba/secret}
  {{- end }}
{{- end }}

{{- /* Takes (list $ NODE), where NODE is an entry of columba.nodes. */}}
{{- define "columba.nodePod" -}}
{{- $ := first . }}
{{- $node := last . }}
{{- $name := include "columba.name" $ -}}
metadata:
  labels:
    columba/node: {{ $node.name }}
  annotations:
    # A pod has no owner while its volume is enlarged.
    argocd.argoproj.io/sync-options: Prune=false
spec:
  terminationGracePeriodSeconds: 120
  affinity:
    {{- include "columba.antiAffinity" (list $ $.Values.nodes.antiAffinity "node") | nindent 4 }}
    {{- if $.Values.nodes.zones }}
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms:
          - matchExpressions: [{key: {{ quote $.Values.nodes.zoneLabel }}, operator: In, values: [{{ quote $node.rack }}]}]
    {{- end }}
  {{- if $.Values.restore.from }}
  initContainers:
    - name: restore
      {{- include "columba.nodeContainer" . | nindent 6 }}
      args:
        - {{ include "columba.literal" (print "--restore=" $.Values.restore.from) }}
        {{- range $option, $value := pick $.Values.restore "label" "until" }}
        {{- if $value }}
        - {{ include "columba.literal" (printf "--%s=%s" $option $value) }}
        {{- end }}
        {{- end }}
        {{- if $.Values.restore.acceptOldLedger }}
        - --accept-old-ledger
        {{- end }}
        {{- if $.Values.restore.withoutLedger }}
        - --without-ledger
        {{- end }}
        {{- with $.Values.restore.earlierRestore }}
        - --earlier-restore={{ . }}
        {{- end }}
  {{- end }}
  containers:
    - name: node
      {{- include "columba.nodeContainer" . | nindent 6 }}
      ports:
        - {name: columba, containerPort: 7411}
        - {name: http, containerPort: 7410}
      {{- include "columba.probes" (list "/livez" "/readyz") | nindent 6 }}
  volumes:
    - {name: tmp, emptyDir: {medium: Memory}}
    - {name: keys, secret: {secretName: {{ $name }}-{{ $node.name }}, defaultMode: 0440}}
    - {name: state, configMap: {name: {{ $name }}-state}}
    - {name: scripts, configMap: {name: {{ $name }}-nodes}}
    {{- with $.Values.s3.credentialsSecret }}
    - {name: s3, secret: {secretName: {{ quote . }}, defaultMode: 0440, items: [{key: credentials, path: credentials}]}}
    {{- end }}
    {{- with $.Values.nodes.configSecret }}
    - {name: secret, secret: {secretName: {{ quote . }}, defaultMode: 0440, items: [{key: config.yaml, path: config.yaml}]}}
    {{- end }}
{{- end }}

{{- /* Changes whenever the nodes' pods do. By it, scripts/finish.sh knows that a StatefulSet has been updated. */}}
{{- define "columba.nodeDigest" -}}
{{- $pod := include "columba.nodePod" (list . (include "columba.nodes" . | fromJsonArray | first)) }}
{{- include "columba.pod" (list . "nodes" "node" $pod) | sha256sum | trunc 16 }}
{{- end }}
{{- $name := include "columba.name" . }}
apiVersion: v1
kind: Service
{{ include "columba.metadata" (list . "nodes" "node") }}
spec:
  clusterIP: None
  # Nodes must find each other to become ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "columba.labels" (list . "node") | nindent 4 }}
  ports:
    - {name: columba, port: 7411}
    - {name: http, port: 7410}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "columba.metadata" (list . "nodes" "node") }}
spec:
  # maxUnavailable would overlook a StatefulSet whose only pod is missing.
  minAvailable: {{ sub (include "columba.count" $ | int) 1 }}
  selector:
    matchLabels:
      {{- include "columba.labels" (list . "node") | nindent 6 }}
---
apiVersion: v1
kind: ConfigMap
{{ include "columba.metadata" (list . "nodes" "node") }}
data:
  {{- (.Files.Glob "scripts/{config,node}.sh").AsConfig | nindent 2 }}
{{- $digest := include "columba.nodeDigest" . }}
{{- range $node := include "columba.nodes" . | fromJsonArray }}
---
apiVersion: apps/v1
kind: StatefulSet
{{ include "columba.metadata" (list $ $node.name "node") }}
  annotations:
    columba/storage: {{ include "columba.storage" $.Values.nodes.storage | quote }}
    columba/digest: {{ quote $digest }}
    columba/owner: {{ include "columba.owner" $ | quote }}
spec:
  replicas: 1
  serviceName: {{ $name }}-nodes
  podManagementPolicy: Parallel
  updateStrategy: {type: OnDelete}
  selector:
    matchLabels:
      {{- include "columba.labels" (list $ "node") | nindent 6 }}
      columba/node: {{ $node.name }}
  template:
    {{- include "columba.pod" (list $ "nodes" "node" (include "columba.nodePod" (list $ $node))) | nindent 4 }}
  volumeClaimTemplates:
    {{- include "columba.claims" $.Values.nodes.storage | nindent 4 }}
{{- end }}
