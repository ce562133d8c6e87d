{{- $name := include "columba.name" . }}
{{- $workloads := list }}
{{- $urls := list }}
{{- if .Values.gateway.replicas }}
{{- $workloads = append $workloads (printf "deployments/%s-gateway" $name) }}
{{- $urls = append $urls (printf "http://%s-gateway:7480/readyz" $name) }}
{{- end }}
{{- if (.Values.relay).contact }}
{{- $workloads = append $workloads (printf "statefulsets/%s-relay" $name) }}
{{- $urls = append $urls (print (include "columba.relayUrl" .) "/vapid-public-key") }}
{{- end }}
{{- if and (.Values.webChat).enabled (.Values.oidc).issuer }}
{{- $workloads = append $workloads (printf "deployments/%s-web-chat" $name) }}
{{- $urls = append $urls (printf "http://%s-web-chat:8080/" $name) }}
{{- else if (.Values.webChat).enabled }}
{{- $workloads = append $workloads (printf "statefulsets/%s-demo" $name) }}
{{- end }}
{{- $hasBackups := .Values.backup.destination | empty | not | toString }}
{{- $script := print (.Files.Get "scripts/api.sh") (.Files.Get "scripts/test.sh") | replace "$" "$$" }}
{{- $command := list "bash" "-c" $script "test" (include "columba.count" .) $hasBackups (join " " $workloads) (join " " $urls) }}
{{- if .Values.restore.takeOver }}
{{- $command = append $command "--take-over" }}
{{- end }}
{{- $own := include "columba.clientPod" (dict "root" . "component" "test" "identity" "operator" "restart" "Never"
      "command" $command "account" (print $name "-test")) }}
{{- $pod := include "columba.pod" (list . "tools" "test" $own) | fromYaml }}
apiVersion: v1
kind: ServiceAccount
{{ include "columba.metadata" (list . "test" "test") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "columba.metadata" (list . "test" "test") }}
rules:
  - apiGroups: [apps]
    resources: [deployments, statefulsets]
    resourceNames: [{{ $name }}-gateway, {{ $name }}-relay, {{ $name }}-web-chat, {{ $name }}-demo]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "columba.metadata" (list . "test" "test") }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-test}
subjects: [{kind: ServiceAccount, name: {{ $name }}-test, namespace: {{ quote .Release.Namespace }}}]
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-test{{ include "columba.jobSuffix" . }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{ toJson $pod.metadata.labels }}
  annotations: {{ merge (dict "helm.sh/hook" "test" "helm.sh/hook-output-log-policy" "hook-failed") $pod.metadata.annotations | toJson }}
spec:
  {{- toYaml $pod.spec | nindent 2 }}
