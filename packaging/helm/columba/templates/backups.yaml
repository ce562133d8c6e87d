{{- $backup := .Values.backup }}
{{- if $backup.destination }}
{{- $arguments := list (printf "--keep=%d" (int $backup.keep)) }}
{{- if .Values.restore.takeOver }}
{{- $arguments = append $arguments "--take-over" }}
{{- end }}
{{- range list
      (dict "name" "backup" "schedule" $backup.schedule "arguments" $arguments)
      (dict "name" "verify" "schedule" $backup.verifySchedule "arguments" (list "verify")) }}
---
apiVersion: batch/v1
kind: CronJob
{{ include "columba.metadata" (list $ .name .name) }}
spec:
  schedule: {{ quote .schedule }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      # A backup that leaves out a node fails but counts towards --keep, so retries would prune older ones.
      backoffLimit: 0
      template:
        {{- $pod := include "columba.clientPod" (dict "root" $ "component" .name "identity" "backup" "restart" "Never"
              "command" (concat (list "columbactl" "backup") .arguments)) }}
        {{- include "columba.pod" (list $ "tools" .name $pod) | nindent 8 }}
{{- end }}
{{- end }}
