{{/* Mistakes that the schema cannot express. scripts/prepare.sh finds those that depend on the existing cluster. */}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,43}$" (include "columba.name" .)) }}
{{- fail "the release's name must start with a letter, and have no dots and at most 36 characters" }}
{{- end }}
{{- if lt (include "columba.count" $ | int) (int .Values.replicationFactor) }}
{{- fail (printf "nodes.count is %v, but %v replicas (replicationFactor) need as many nodes" (include "columba.count" $ | int) .Values.replicationFactor) }}
{{- end }}
{{- if and .Values.ingress.host (not .Values.gateway.replicas) }}
{{- fail "ingress.host needs a gateway, but gateway.replicas is 0" }}
{{- end }}
{{- with .Values.restore }}
{{- if and .label .until }}
{{- fail "set only one of restore.label and restore.until" }}
{{- end }}
{{- if and (or .label .until) (not .from) }}
{{- fail "restore.label and restore.until need restore.from" }}
{{- end }}
{{- if and .from (eq .from $.Values.backup.destination) (not .takeOver) }}
{{- fail "the restored cluster would take over the old cluster's backups: set another backup.destination, or set restore.takeOver if the old cluster is gone" }}
{{- end }}
{{- end }}
