{{/* The prefix of every object's name. */}}
{{- define "columba.name" -}}
{{ .Release.Name }}{{ if not (contains "columba" .Release.Name) }}-columba{{ end }}
{{- end }}

{{/* Takes (list $ COMPONENT). */}}
{{- define "columba.labels" -}}
app.kubernetes.io/name: columba
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* Takes (list $ SUFFIX COMPONENT), and ends inside `labels`. */}}
{{- define "columba.metadata" -}}
metadata:
  name: {{ include "columba.name" (first .) }}-{{ index . 1 }}
  namespace: {{ (first .).Release.Namespace | quote }}
  labels:
    {{- include "columba.labels" . | nindent 4 }}
{{- end }}

{{/* Takes (list $ VALUES), the values of nodes, gateway or tools. */}}
{{- define "columba.image" -}}
{{- $ := first . -}}
{{ $.Values.image.repository }}:{{ coalesce (last .).imageTag $.Values.image.tag $.Chart.AppVersion }}
{{- end }}

{{/* What all pods' specs share. Takes (list $ VALUES). */}}
{{- define "columba.pod" -}}
{{- $ := first . -}}
enableServiceLinks: false
securityContext: {{ toJson $.Values.podSecurityContext }}
{{- with pick (last .) "nodeSelector" "tolerations" }}
{{ toYaml . }}
{{- end }}
{{- with $.Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{/* What all containers share. Takes (list $ VALUES). */}}
{{- define "columba.container" -}}
image: {{ include "columba.image" . | quote }}
imagePullPolicy: {{ (first .).Values.image.pullPolicy }}
resources: {{ toJson (last .).resources }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* Takes (list $ preferred|required COMPONENT). */}}
{{- define "columba.antiAffinity" -}}
{{- $selector := dict "matchLabels" (include "columba.labels" . | fromYaml) }}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector -}}
podAntiAffinity:
  {{- if eq (index . 1) "required" }}
  requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $term }}]
  {{- else }}
  preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ toJson $term }}}]
  {{- end }}
{{- end }}

{{/* A pod template that runs a client of the cluster. Takes (dict "root" "component" "identity" "restart" "command"). */}}
{{- define "columba.clientPod" -}}
{{- $root := .root -}}
metadata:
  labels:
    {{- include "columba.labels" (list $root .component) | nindent 4 }}
  annotations: {{ toJson $root.Values.tools.podAnnotations }}
spec:
  {{- include "columba.pod" (list $root $root.Values.tools) | nindent 2 }}
  automountServiceAccountToken: false
  restartPolicy: {{ .restart }}
  terminationGracePeriodSeconds: 1
  containers:
    - name: {{ .component }}
      {{- include "columba.container" (list $root $root.Values.tools) | nindent 6 }}
      command: {{ toJson .command }}
      env:
        - {name: COLUMBA_CONTACT, value: {{ include "columba.contacts" $root | quote }}}
        - {name: COLUMBA_IDENTITY, value: /etc/columba/keys/identity}
      volumeMounts:
        - {name: keys, mountPath: /etc/columba/keys}
        - {name: tmp, mountPath: /tmp}
  volumes:
    - {name: keys, secret: {secretName: {{ include "columba.name" $root }}-{{ .identity }}, defaultMode: 0440}}
    - {name: tmp, emptyDir: {}}
{{- end }}

{{/* Text for a container's command or environment, where Kubernetes would expand $(NAME). */}}
{{- define "columba.literal" -}}
{{ replace "$" "$$" . | quote }}
{{- end }}
