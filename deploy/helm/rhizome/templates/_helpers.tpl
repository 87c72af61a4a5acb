{{/* SPDX-License-Identifier: Apache-2.0 */}}

{{/* The name of the StatefulSet. A node's name, SITE-NAME-ORDINAL, must fit in 64 characters. */}}
{{- define "rhizome.name" -}}
{{- $name := ternary .Release.Name (print .Release.Name "-rhizome") (contains "rhizome" .Release.Name) -}}
{{- if gt (len $name) 38 -}}
{{- fail (printf "the name '%s' has more than 38 characters; choose a shorter release name" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{/* Not empty if the release joins a mesh. */}}
{{- define "rhizome.joins" -}}
{{- if or .Values.join.token .Values.join.existingSecret }}true{{ end -}}
{{- end -}}

{{- define "rhizome.site" -}}
{{- if include "rhizome.joins" . -}}
{{- required "site is empty; a joining release needs the site that its token allows: --set site=NAME" .Values.site -}}
{{- else -}}
{{- .Values.site | default "main" -}}
{{- end -}}
{{- end -}}

{{- define "rhizome.keysSecret" -}}
{{- .Values.keys.existingSecret | default (print (include "rhizome.name" .) "-keys") -}}
{{- end -}}

{{- define "rhizome.serviceHost" -}}
{{ include "rhizome.name" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "rhizome.peersHost" -}}
{{ include "rhizome.name" . }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "rhizome.labels" -}}
app.kubernetes.io/name: rhizome
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "rhizome.nodeLabels" -}}
{{ include "rhizome.labels" . }}
app.kubernetes.io/component: node
{{- end -}}

{{/* The fields that all pods share. With rhizome.container, they meet the Pod Security Standard "restricted". */}}
{{- define "rhizome.pod" -}}
automountServiceAccountToken: false
# A Service named rhizome-api would otherwise set RHIZOME_API_PORT.
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  {{- with .Values.gpu.groups }}
  supplementalGroups: {{ toJson . }}
  {{- end }}
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end -}}

{{- define "rhizome.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
command: [rhizome]
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end -}}

{{/* The resources of a container that runs one command. */}}
{{- define "rhizome.commandResources" -}}
{requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 512Mi}}
{{- end -}}

{{/* Appends the items of a list of values to a YAML sequence. */}}
{{- define "rhizome.items" -}}
{{- range . }}
- {{ toJson . }}
{{- end }}
{{- end -}}

{{/*
A new P-256 key as PKCS#8: the fixed DER header, then 32 random bytes. Helm's genPrivateKey writes SEC 1, which nodes
do not read.
*/}}
{{- define "rhizome.newKey" -}}
{{- $der := print (b64dec "MEECAQAwEwYHKoZIzj0CAQYIKoZIzj0DAQcEJzAlAgEBBCA=") (randBytes 32 | b64dec) | b64enc -}}
{{- printf "-----BEGIN %s-----\n%s\n%s\n-----END %[1]s-----\n" "PRIVATE KEY" (substr 0 64 $der) (substr 64 -1 $der) -}}
{{- end -}}
