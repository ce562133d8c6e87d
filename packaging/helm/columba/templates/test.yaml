{{- $name := include "columba.name" . }}
{{- $gateway := ternary (printf "http://%s-gateway:7480" $name) "" (gt (int .Values.gateway.replicas) 0) }}
{{- $command := list "bash" "-c" (.Files.Get "scripts/test.sh" | replace "$" "$$") "test" (include "columba.count" $) $gateway }}
{{- $pod := include "columba.clientPod" (dict "root" . "component" "test" "identity" "operator" "restart" "Never" "command" $command) | fromYaml }}
apiVersion: v1
kind: Pod
{{ include "columba.metadata" (list . "test" "test") }}
  annotations: {{ merge (dict "helm.sh/hook" "test") (.Values.tools.podAnnotations | default dict) | toJson }}
spec:
  {{- toYaml $pod.spec | nindent 2 }}
