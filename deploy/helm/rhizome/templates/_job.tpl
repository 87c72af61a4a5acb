{{/* SPDX-License-Identifier: Apache-2.0 */}}

{{/*
A hook that waits until the mesh is founded. Takes a list: the chart's context, and whether the Job then applies the
documents.
*/}}
{{- define "rhizome.job" -}}
{{- $applies := last . -}}
{{- with first . -}}
{{- $name := include "rhizome.name" . -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ ternary "policy" "await" $applies }}
  labels: {{- include "rhizome.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-weight: {{ ternary "2" "0" $applies | quote }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 1
  template:
    metadata:
      labels:
        {{- include "rhizome.labels" . | nindent 8 }}
        app.kubernetes.io/component: policy
        # A sidecar would keep the Job from ending.
        sidecar.istio.io/inject: "false"
    spec:
      {{- include "rhizome.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: apply
          {{- include "rhizome.container" . | nindent 10 }}
          args:
            - pod
            - apply
            - --keys=/etc/rhizome/keys
            - --service={{ include "rhizome.serviceHost" . }}
            {{- if $applies }}
            - --file=/etc/rhizome/policy/policy.yaml
            {{- end }}
          env: {{ toJson .Values.env }}
          resources: {{ include "rhizome.commandResources" . }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: keys, mountPath: /etc/rhizome/keys, readOnly: true}
            - {name: policy, mountPath: /etc/rhizome/policy, readOnly: true}
            {{- include "rhizome.items" .Values.volumeMounts | indent 12 }}
      volumes:
        - {name: tmp, emptyDir: {medium: Memory}}
        - {name: keys, secret: {secretName: {{ include "rhizome.keysSecret" . | quote }}, defaultMode: 288}}
        - {name: policy, configMap: {name: {{ $name }}-policy}}
        {{- include "rhizome.items" .Values.volumes | indent 8 }}
{{- end -}}
{{- end -}}
