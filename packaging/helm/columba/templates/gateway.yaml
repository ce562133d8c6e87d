{{- $name := include "columba.name" . }}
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
    metadata:
      labels:
        {{- include "columba.labels" (list . "gateway") | nindent 8 }}
      annotations: {{ toJson $gateway.podAnnotations }}
    spec:
      {{- include "columba.pod" (list . $gateway) | nindent 6 }}
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: {{ add $gateway.shutdownDelaySeconds 45 }}
      affinity:
        {{- include "columba.antiAffinity" (list . "preferred" "gateway") | nindent 8 }}
      containers:
        - name: gateway
          {{- include "columba.container" (list . $gateway) | nindent 10 }}
          command: [columba-gateway, serve]
          args:
            - --listen=0.0.0.0:7480
            - --jwt-key=/etc/columba/jwt/jwt.key
            - --shutdown-delay={{ $gateway.shutdownDelaySeconds }}
            {{- if $gateway.tunnels }}
            - --issuer=/etc/columba/keys/issuer
            {{- end }}
            {{- range $gateway.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env:
            - {name: COLUMBA_CONTACT, value: {{ include "columba.contacts" . | quote }}}
            - {name: COLUMBA_IDENTITY, value: /etc/columba/keys/identity}
            {{- range $gateway.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: http, containerPort: 7480}
          livenessProbe: {httpGet: {path: /livez, port: http}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: http}, periodSeconds: 3, timeoutSeconds: 3}
          volumeMounts:
            - {name: keys, mountPath: /etc/columba/keys}
            - {name: jwt, mountPath: /etc/columba/jwt}
            {{- range $gateway.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: keys, secret: {secretName: {{ $name }}-gateway, defaultMode: 0440}}
        - {name: jwt, secret: {secretName: {{ $gateway.jwtSecret | default (print $name "-jwt") | quote }}, defaultMode: 0440}}
        {{- range $gateway.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
{{- end }}
