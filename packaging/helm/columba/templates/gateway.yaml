{{- define "columba.gatewayPod" -}}
{{- $name := include "columba.name" . }}
{{- $gateway := .Values.gateway -}}
spec:
  terminationGracePeriodSeconds: {{ add $gateway.shutdownDelaySeconds 45 }}
  affinity:
    {{- include "columba.antiAffinity" (list . "preferred" "gateway") | nindent 4 }}
  containers:
    - name: gateway
      command: [columba-gateway, serve]
      args:
        - --listen=0.0.0.0:7480
        - --jwt-key=/etc/columba/jwt/jwt.key
        - --shutdown-delay={{ $gateway.shutdownDelaySeconds }}
        {{- if $gateway.tunnels }}
        - --issuer=/etc/columba/keys/issuer
        {{- end }}
        {{- with (.Values.oidc).issuer }}
        - {{ include "columba.literal" (print "--oidc-issuer=" .) }}
        - {{ include "columba.literal" (print "--jwt-audience=" (include "columba.clientId" $)) }}
        {{- with $.Values.oidc.userClaim }}
        - {{ include "columba.literal" (print "--jwt-user-claim=" .) }}
        {{- end }}
        {{- end }}
        {{- with (.Values.webhooks).url }}
        - {{ include "columba.literal" (print "--webhook-url=" .) }}
        - --webhook-secret=/etc/columba/keys/hook.secret
        {{- end }}
        {{- range $gateway.extraArgs }}
        - {{ quote . }}
        {{- end }}
      env:
        - {name: COLUMBA_CONTACT, value: {{ include "columba.contacts" . | quote }}}
        - {name: COLUMBA_IDENTITY, value: /etc/columba/keys/identity}
      ports:
        - {name: http, containerPort: 7480}
      {{- include "columba.probes" (list "/livez" "/readyz") | nindent 6 }}
      volumeMounts:
        - {name: keys, mountPath: /etc/columba/keys}
        - {name: jwt, mountPath: /etc/columba/jwt}
  volumes:
    - {name: keys, secret: {secretName: {{ $name }}-gateway, defaultMode: 0440}}
    - {name: jwt, secret: {secretName: {{ include "columba.jwtSecret" . | quote }}, defaultMode: 0440}}
{{- end }}
{{- $gateway := .Values.gateway }}
{{- if $gateway.replicas }}
apiVersion: v1
kind: Service
{{ include "columba.metadata" (list . "gateway" "gateway") }}
spec:
  selector:
    {{- include "columba.labels" (list . "gateway") | nindent 4 }}
  ports:
    - {name: http, port: 7480}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "columba.metadata" (list . "gateway" "gateway") }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "columba.labels" (list . "gateway") | nindent 6 }}
---
apiVersion: apps/v1
kind: Deployment
{{ include "columba.metadata" (list . "gateway" "gateway") }}
spec:
  replicas: {{ $gateway.replicas }}
  strategy: {rollingUpdate: {maxUnavailable: 0}}
  selector:
    matchLabels:
      {{- include "columba.labels" (list . "gateway") | nindent 6 }}
  template:
    {{- include "columba.pod" (list . "gateway" "gateway" (include "columba.gatewayPod" .)) | nindent 4 }}
{{- end }}
