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
# Waits until the mesh is founded, and applies the documents.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-policy
  labels: {{- include "rhizome.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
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
            {{- if .Values.policy }}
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
---
# Created after the Job has succeeded, and kept after an uninstall. While it exists, no pod founds a mesh.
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
{{- end }}
