{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/* What an upgrade needs to know about the release's present StatefulSet. Without a cluster, there is none. */}}

{{/* The command that lets the next upgrade change the StatefulSet's fixed fields. The pods keep running. */}}
{{- define "rhizome.orphanCommand" -}}
kubectl -n {{ .Release.Namespace }} delete statefulset {{ include "rhizome.name" . }} --cascade=orphan
{{- end -}}

{{- define "rhizome.podManagementPolicy" -}}
{{- $present := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "rhizome.name" .) -}}
{{- .Values.podManagementPolicy | default (dig "spec" "podManagementPolicy" "OrderedReady" $present) -}}
{{- end -}}

{{/* A quantity in bytes. The API server rewrites quantities, such as 1.5Gi to 1536Mi. */}}
{{- define "rhizome.bytes" -}}
{{- $units := dict "m" 1e-3 "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 -}}
{{- $units = merge $units (dict "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50) -}}
{{- mulf (regexFind "^[0-9.]+" .) (get $units (regexFind "[A-Za-z]*$" .)) | printf "%.0f" -}}
{{- end -}}

{{/* Refuses an upgrade that Kubernetes would refuse half-way, or that would stop a pod while another is down. */}}
{{- define "rhizome.checkUpgrade" -}}
{{- $name := include "rhizome.name" . -}}
{{- with (lookup "apps/v1" "StatefulSet" .Release.Namespace $name).spec -}}
  {{- $remedy := printf "run `%s`, which leaves the pods running, and upgrade again" (include "rhizome.orphanCommand" $) -}}

  {{- $size := (first .volumeClaimTemplates).spec.resources.requests.storage -}}
  {{- if ne (include "rhizome.bytes" $size) (include "rhizome.bytes" $.Values.storage.size) -}}
    {{- $patch := dict "spec" (dict "resources" (dict "requests" (dict "storage" $.Values.storage.size))) | toJson -}}
    {{- $grow := printf "kubectl -n %s patch pvc data-%s-ORDINAL -p '%s'" $.Release.Namespace $name $patch -}}
    {{- fail (printf "storage.size is %s, but the StatefulSet's is fixed at %s; grow each volume with `%s`, then %s" $.Values.storage.size $size $grow $remedy) -}}
  {{- end -}}

  {{- $policy := include "rhizome.podManagementPolicy" $ -}}
  {{- if ne $policy .podManagementPolicy -}}
    {{- fail (printf "podManagementPolicy is %s, but the StatefulSet's is fixed at %s; %s" $policy .podManagementPolicy $remedy) -}}
  {{- end -}}

  {{- /* With Parallel, an update goes from the last pod to the first, and ignores the pods that it has not reached. */ -}}
  {{- if eq $policy "Parallel" -}}
    {{- $down := "" -}}
    {{- range until (int (min .replicas $.Values.replicas)) -}}
      {{- $pod := printf "%s-%d" $name . -}}
      {{- $ready := false -}}
      {{- range dig "status" "conditions" list (lookup "v1" "Pod" $.Release.Namespace $pod) -}}
        {{- $ready = or $ready (and (eq .type "Ready") (eq .status "True")) -}}
      {{- end -}}
      {{- if not $ready -}}
        {{- $down = $pod -}}
      {{- else if $down -}}
        {{- fail (printf "%s is not ready, and with podManagementPolicy Parallel an update would stop %s too; wait for it, or %s with --set podManagementPolicy=OrderedReady" $down $pod $remedy) -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}
