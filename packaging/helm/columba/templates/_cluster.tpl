{{- define "columba.count" -}}
{{ .Values.nodes.count | default 3 }}
{{- end }}

{{/* What Kubernetes cannot change in an existing StatefulSet. Takes (dict "size" "className"). */}}
{{- define "columba.storage" -}}
{{ .size }}{{ with .className }} of class {{ . }}{{ end }}
{{- end }}

{{/* A StatefulSet's volumeClaimTemplates. Takes the same. */}}
{{- define "columba.claims" -}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: data}
  spec:
    accessModes: [ReadWriteOnce]
    resources: {requests: {storage: {{ .size }}}}
    {{- with .className }}
    storageClassName: {{ quote . }}
    {{- end }}
{{- end }}

{{- define "columba.relayStorage" -}}
size: {{ ((.Values.relay).storage).size | default "1Gi" }}
className: {{ coalesce ((.Values.relay).storage).className .Values.nodes.storage.className | default "" | quote }}
{{- end }}

{{- define "columba.relayUrl" -}}
http://{{ include "columba.name" . }}-relay.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:8090
{{- end }}

{{- define "columba.jwtSecret" -}}
{{ .Values.gateway.jwtSecret | default (print (include "columba.name" .) "-jwt") }}
{{- end }}

{{- define "columba.clientId" -}}
{{ (.Values.oidc).clientId | default "columba" }}
{{- end }}

{{/* The keys of the configuration whose values scripts/keys.sh generates, separated by spaces. */}}
{{- define "columba.generatedKeys" -}}
{{ if (.Values.relay).contact }}push_secret {{ end }}{{ if (.Values.sendCheck).url }}send_check_secret{{ end }}
{{- end }}

{{/* The headless Service, which resolves to all nodes. */}}
{{- define "columba.service" -}}
{{ include "columba.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:7411
{{- end }}

{{/* Takes (list $ NODE). */}}
{{- define "columba.address" -}}
{{ include "columba.name" (first .) }}-{{ last . }}-0.{{ include "columba.service" (first .) }}
{{- end }}

{{/* At most three, so that scaling beyond them restarts no client. */}}
{{- define "columba.contacts" -}}
{{- range $i := until (min 3 (include "columba.count" $ | int) | int) -}}
{{ if $i }},{{ end }}{{ include "columba.address" (list $ (printf "node%d" (add1 $i))) }}
{{- end }}
{{- end }}

{{/* A JSON array of all nodes, in the form of the configuration key `nodes`. */}}
{{- define "columba.nodes" -}}
{{- $nodes := list }}
{{- $racks := .Values.nodes.zones | default (list "rack1") }}
{{- range $i := until (include "columba.count" $ | int) }}
{{- $name := printf "node%d" (add1 $i) }}
{{- $nodes = append $nodes (dict "name" $name "address" (include "columba.address" (list $ $name))
      "datacenter" $.Values.datacenter "rack" (index $racks (mod $i (len $racks)))) }}
{{- end }}
{{- toJson $nodes }}
{{- end }}

{{/* The configuration that all nodes share, as JSON. scripts/node.sh completes it. */}}
{{- define "columba.config" -}}
{{- $config := dict "cluster_name" .Values.clusterName "datacenter" .Values.datacenter
      "keyspace" (dict "replication_factor" .Values.replicationFactor)
      "identity" "/etc/columba/keys/identity" "revoked" "/etc/columba/keys/revoked"
      "data_directory" "/var/lib/columba/data" "listen" "0.0.0.0:7411" "http_listen" "0.0.0.0:7410"
      "join" (include "columba.service" .) }}
{{- if .Values.backup.destination }}
{{- $config = merge $config (dict "backup_directory" .Values.backup.destination "backup_journal" .Values.backup.journal) }}
{{- end }}
{{- if or .Values.backup.destination .Values.restore.from }}
{{- $config = merge $config (dict "backup_s3_region" .Values.s3.region
      "backup_s3_endpoint" (required "backups and restores need s3.endpoint" .Values.s3.endpoint)) }}
{{- if .Values.s3.credentialsSecret }}
{{- $_ := set $config "backup_s3_credentials" "/etc/columba/s3/credentials" }}
{{- end }}
{{- end }}
{{- $own := .Values.nodes.config | default dict | deepCopy }}
{{- if (.Values.relay).contact }}
{{- $relay := include "columba.relayUrl" . }}
{{- $config = merge $config (dict "push_url" (print $relay "/push") "push_recheck_url" (print $relay "/recheck")) }}
{{- end }}
{{- with (.Values.sendCheck).url }}
{{- $_ := set $config "send_check_url" . }}
{{- end }}
{{- if (.Values.webhooks).url }}
{{- if regexMatch "^0+[a-z]*$" (toString $own.change_retention) }}
{{- fail "webhooks.url needs the change stream, but nodes.config.change_retention turns it off" }}
{{- end }}
{{- $own = merge $own (dict "change_retention" "24h") }}
{{- end }}
{{- /* A dotted key replaces the nested default of values.yaml. */}}
{{- range $key := keys ($own.limits | default dict) }}
{{- if hasKey $own (print "limits." $key) }}
{{- $_ := unset $own.limits $key }}
{{- end }}
{{- end }}
{{- $reserved := concat (without (keys $config) "keyspace") (list "node_name" "advertise" "rack" "nodes" "bootstrap" "replace" "engine")
      (include "columba.generatedKeys" . | splitList " ") }}
{{- range $key, $_ := $own }}
{{- if has $key $reserved }}
{{- fail (printf "nodes.config.%s is managed by the chart: remove it, and see values.yaml" $key) }}
{{- end }}
{{- end }}
{{- if or (pick ($own.keyspace | default dict) "replication" "replication_factor") (pick $own "keyspace.replication" "keyspace.replication_factor") }}
{{- fail "nodes.config cannot set the replication: use replicationFactor" }}
{{- end }}
{{- toJson (mergeOverwrite $own $config) }}
{{- end }}
