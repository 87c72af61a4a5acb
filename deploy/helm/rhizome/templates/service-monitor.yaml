{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "rhizome.name" . }}
  labels: {{ merge (include "rhizome.labels" . | fromYaml) .Values.serviceMonitor.labels | toJson }}
spec:
  selector:
    matchLabels:
      {{- include "rhizome.labels" . | nindent 6 }}
      app.kubernetes.io/component: clients
  endpoints:
    - port: http
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
      {{- if .Values.tls.enabled }}
      scheme: https
      tlsConfig:
        serverName: {{ include "rhizome.serviceHost" . }}
        ca:
          secret:
            name: {{ required "serviceMonitor.caSecret is empty; with TLS, name a Secret that has the mesh's ca.pem" .Values.serviceMonitor.caSecret | quote }}
            key: ca.pem
      {{- end }}
      {{- with .Values.serviceMonitor.apiKeySecret }}
      authorization:
        credentials: {name: {{ quote . }}, key: api-key}
      {{- end }}
{{- end }}
