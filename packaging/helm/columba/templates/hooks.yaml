{{- /*
The job `prepare` runs before Helm changes anything, and `finish` runs afterwards. Each hook stays until the next one replaces it,
so that a job can complete after Helm has timed out, and its log can be read.
*/}}
{{- define "columba.hookMetadata" -}}
{{ include "columba.metadata" (list . "hooks" "hook") }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade,pre-rollback
    helm.sh/hook-weight: "-1"
{{- end }}
{{- $name := include "columba.name" . }}
{{- $wanted := dict "nodes" (include "columba.nodes" . | fromJsonArray) "config" (include "columba.config" . | fromJson)
      "image" (include "columba.image" (list . .Values.nodes)) "restore" (pick .Values.restore "from" "label" "until")
      "hasCount" (not (empty .Values.nodes.count)) "storage" (include "columba.storage" .) "configSecret" .Values.nodes.configSecret
      "secrets" (compact (list .Values.s3.credentialsSecret .Values.nodes.configSecret .Values.gateway.jwtSecret)) }}
apiVersion: v1
kind: ServiceAccount
{{ include "columba.hookMetadata" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "columba.hookMetadata" . }}
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [get, create, patch, delete]}
  - {apiGroups: [""], resources: [configmaps], verbs: [get, create, patch], resourceNames: [{{ $name }}-state]}
  - {apiGroups: [""], resources: [pods, persistentvolumeclaims], verbs: [get, list, delete]}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get, list, delete]}
  - {apiGroups: [batch], resources: [jobs], verbs: [delete], resourceNames: [{{ $name }}-finish]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "columba.hookMetadata" . }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-hooks}
subjects: [{kind: ServiceAccount, name: {{ $name }}-hooks, namespace: {{ quote .Release.Namespace }}}]
---
apiVersion: v1
kind: ConfigMap
{{ include "columba.hookMetadata" . }}
data:
  {{- (.Files.Glob "scripts/{config,hook,keys,prepare,finish}.sh").AsConfig | nindent 2 }}
{{- range $job, $when := dict "prepare" "pre" "finish" "post" }}
---
apiVersion: batch/v1
kind: Job
{{ include "columba.metadata" (list $ $job $job) }}
  annotations:
    helm.sh/hook: {{ $when }}-install,{{ $when }}-upgrade,{{ $when }}-rollback
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # The scripts can be repeated, so an evicted pod is replaced.
  podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}]}
  template:
    metadata:
      labels:
        {{- include "columba.labels" (list $ $job) | nindent 8 }}
      annotations: {{ toJson $.Values.tools.podAnnotations }}
    spec:
      {{- include "columba.pod" (list $ $.Values.tools) | nindent 6 }}
      serviceAccountName: {{ $name }}-hooks
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      containers:
        - name: {{ $job }}
          {{- include "columba.container" (list $ $.Values.tools) | nindent 10 }}
          command: [bash, /etc/columba/scripts/{{ $job }}.sh]
          env:
            - {name: PREFIX, value: {{ $name }}}
            - {name: RELEASE, value: {{ quote $.Release.Name }}}
            - {name: WANTED, value: {{ include "columba.literal" (toJson $wanted) }}}
            - {name: WAIT_S, value: {{ quote $.Values.tools.waitSeconds }}}
            - {name: PAUSE_S, value: {{ quote $.Values.nodes.restartPauseSeconds }}}
            - {name: COLUMBA_CONTACT, value: {{ include "columba.contacts" $ | quote }}}
          volumeMounts:
            - {name: scripts, mountPath: /etc/columba/scripts}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: scripts, configMap: {name: {{ $name }}-hooks}}
        - {name: tmp, emptyDir: {medium: Memory}}
{{- end }}
