{{- $ingress := .Values.ingress }}
{{- if $ingress.host }}
apiVersion: networking.k8s.io/v1
kind: Ingress
{{ include "columba.metadata" (list . "gateway" "gateway") }}
  {{- /* An access log would hold file links, which grant access. */}}
  {{- $quiet := dict "nginx.ingress.kubernetes.io/enable-access-log" "false" "traefik.ingress.kubernetes.io/router.observability.accesslogs" "false" }}
  annotations: {{ toJson (merge (dict) $ingress.annotations $quiet) }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with $ingress.tlsSecret }}
  tls: [{hosts: [{{ quote $ingress.host }}], secretName: {{ quote . }}}]
  {{- end }}
  rules:
    - host: {{ quote $ingress.host }}
      http:
        # The same port serves the metrics and the backend API, which must stay private.
        paths:
          {{- range list "/columba.v1.ChatService/" "/tunnel" "/files" }}
          - path: {{ . }}
            pathType: {{ $ingress.pathType }}
            backend: {service: {name: {{ include "columba.name" $ }}-gateway, port: {name: http}}}
          {{- end }}
          {{- if (.Values.webChat).enabled }}
          - path: /
            pathType: {{ $ingress.pathType }}
            backend: {service: {name: {{ include "columba.name" $ }}-web-chat, port: {name: http}}}
          {{- end }}
{{- end }}
