{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- $name := include "rhizome.name" . }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels:
    {{- include "rhizome.labels" . | nindent 4 }}
    app.kubernetes.io/component: clients
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "rhizome.nodeLabels" . | nindent 4 }}
  ports:
    - {name: http, port: 8000, targetPort: http, appProtocol: {{ ternary "https" "http" .Values.tls.enabled }}}
    - {name: grpc, port: 8001, targetPort: grpc, appProtocol: {{ ternary "tls" "grpc" .Values.tls.enabled }}}
---
# Gives each pod a DNS name, and all of them one name that serves as their seed.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-peers
  labels: {{- include "rhizome.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "rhizome.nodeLabels" . | nindent 4 }}
  ports:
    - {name: mesh, port: 7700, appProtocol: tcp}
    - {name: gossip, port: 7700, protocol: UDP}
{{- range $ordinal, $host := .Values.expose.hosts }}
{{- $service := printf "%s-%d-mesh" $name $ordinal }}
{{- $udp := $.Values.expose.udp }}
{{- if kindIs "invalid" $udp }}
{{- range dig "spec" "ports" list (lookup "v1" "Service" $.Release.Namespace $service) }}
{{- $udp = or $udp (eq .protocol "UDP") }}
{{- end }}
{{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $service }}
  labels: {{- include "rhizome.labels" $ | nindent 4 }}
  annotations: {{ toJson $.Values.expose.annotations | replace "{host}" $host }}
spec:
  type: {{ $.Values.expose.type }}
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $ordinal }}
  ports:
    - {name: mesh, port: 7700, appProtocol: tcp}
    {{- if $udp }}
    - {name: gossip, port: 7700, protocol: UDP}
    {{- end }}
{{- end }}
