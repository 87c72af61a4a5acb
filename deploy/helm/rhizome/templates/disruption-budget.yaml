{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- if .Values.disruptionBudget.enabled }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "rhizome.name" . }}
  labels: {{- include "rhizome.labels" . | nindent 4 }}
spec:
  maxUnavailable: {{ .Values.disruptionBudget.maxUnavailable }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "rhizome.nodeLabels" . | nindent 6 }}
{{- end }}
