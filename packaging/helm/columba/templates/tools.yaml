{{- if .Values.tools.enabled }}
apiVersion: apps/v1
kind: Deployment
{{ include "columba.metadata" (list . "tools" "tools") }}
spec:
  selector:
    matchLabels:
      {{- include "columba.labels" (list . "tools") | nindent 6 }}
  template:
    {{- include "columba.clientPod" (dict "root" . "component" "tools" "identity" "operator" "restart" "Always"
          "command" (list "sleep" "infinity")) | nindent 4 }}
{{- end }}
