{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- if and .Values.join.token .Values.join.existingSecret }}
{{- fail "join.token and join.existingSecret are both set; remove one" }}
{{- end }}
{{- if not .Values.keys.existingSecret }}
{{- $kept := (lookup "v1" "Secret" .Release.Namespace (include "rhizome.keysSecret" .)).data | default dict }}
{{- $joins := include "rhizome.joins" . }}
{{- if and $kept $joins (hasKey $kept "operator.key") }}
{{- fail "this release founded a mesh, so it cannot join one; install another release with the token" }}
{{- else if and $kept (not $joins) (not (hasKey $kept "operator.key")) }}
{{- fail "this release joined a mesh, and without a token it would found another; set join.token or join.existingSecret, or pass --reuse-values" }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "rhizome.keysSecret" . }}
  labels: {{- include "rhizome.labels" . | nindent 4 }}
  annotations:
    # The volumes outlive the release, and belong to these keys.
    helm.sh/resource-policy: keep
data:
  nodes.secret: {{ get $kept "nodes.secret" | default (randBytes 32 | b64enc) }}
  {{- if not $joins }}
  operator.key: {{ get $kept "operator.key" | default (include "rhizome.newKey" . | b64enc) }}
  ca.key: {{ get $kept "ca.key" | default (include "rhizome.newKey" . | b64enc) }}
  {{- /* This entry makes the founding pod constrain the CA. The CA of an earlier chart stays as it is. */}}
  {{- if or (not (hasKey $kept "ca.key")) (hasKey $kept "ca.names") }}
  ca.names: {{ print (join "," .Values.tls.caNames) "\n" | b64enc }}
  {{- end }}
  {{- end }}
{{- end }}
{{- with .Values.join.token }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "rhizome.name" $ }}-token
  labels: {{- include "rhizome.labels" $ | nindent 4 }}
data:
  token: {{ b64enc . }}
{{- end }}
