{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- $name := include "rhizome.name" . }}
{{- if include "rhizome.joins" . }}
{{- if .Values.policy }}
{{- fail "policy is set, but a joining release has no operator key; move the documents to the founding release" }}
{{- end }}
{{- else if .Values.replicas }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-policy
  labels: {{- include "rhizome.labels" . | nindent 4 }}
data:
  policy.yaml: |
    {{- range .Values.policy }}
    ---
    {{- toYaml . | nindent 4 }}
    {{- end }}
---
{{ include "rhizome.job" (list . false) }}
---
# While this exists, no pod founds a mesh. It is kept after an uninstall. It is created between the two Jobs, so that a
# refused document cannot keep it from being created.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-founded
  labels: {{- include "rhizome.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-weight: "1"
data:
  founded: "true"
{{- if .Values.policy }}
---
{{ include "rhizome.job" (list . true) }}
{{- end }}
{{- end }}
