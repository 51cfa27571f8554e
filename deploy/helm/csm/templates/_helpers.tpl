{{- define "csm.labels" -}}
app.kubernetes.io/name: csm-controller
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "csm.domain" -}}
{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* controller.yaml, which all controllers share. The environment adds name and advertise. */}}
{{- define "csm.config" -}}
{{- range list "name" "advertise" "data_dir" "join_peers" "listen" "metrics" }}
{{- if hasKey $.Values.config . }}{{ fail (printf "config.%s is set by the chart: remove it" .) }}{{ end }}
{{- end }}
{{- $peers := list }}
{{- range until (int .Values.replicas) }}
{{- $peers = append $peers (printf "%s-%d.%s-peers.%s:9642" $.Release.Name . $.Release.Name (include "csm.domain" $)) }}
{{- end }}
{{- with .Values.join }}{{ $peers = prepend $peers (printf "%s:9642" .) }}{{ end }}
{{- $fixed := dict "data_dir" "/var/lib/csm/data" "join_peers" $peers "metrics" ":9644" }}
{{- $defaults := dict "pki_url" (printf "http://%s.%s:9643" .Release.Name (include "csm.domain" .)) }}
{{- with $domain := (.Values.external).domain }}
{{- $urls := list }}
{{- range until (int (min 3 $.Values.replicas)) }}
{{- $urls = append $urls (printf "http://%s-%d.%s:9643" $.Release.Name . $domain) }}
{{- end }}
{{- $_ := set $defaults "pki_url" (join "," $urls) }}
{{- end }}
{{- /* Backups go to each controller's volume, unless the values provide for another place. */}}
{{- $backup := .Values.config.backup | default dict }}
{{- $hasPlace := or (hasKey $backup "to") (hasKey $backup "destinations") }}
{{- range .Values.extraVolumeMounts }}{{ $hasPlace = or $hasPlace (hasPrefix "/var/backups" .mountPath) }}{{ end }}
{{- if not $hasPlace }}
{{- $_ := set $defaults "backup" (dict "to" "file:///var/lib/csm/backups" "every" "6h") }}
{{- if not (hasKey $backup "keep") }}{{ $_ := set $defaults.backup "keep" 12 }}{{ end }}
{{- end }}
{{- merge $fixed (deepCopy .Values.config) $defaults | toYaml }}
{{- end }}

{{/* What the init container and the controller have in common. It ends with the list of mounts. */}}
{{- define "csm.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
resources: {{ toJson .Values.resources }}
env:
  - name: CSM_NAME
    valueFrom: {fieldRef: {fieldPath: metadata.name}}
  - name: CSM_ADVERTISE
    value: $(CSM_NAME).{{ (.Values.external).domain | default (printf "%s-peers.%s" .Release.Name (include "csm.domain" .)) }}
  {{- range .Values.extraEnv }}
  - {{ toJson . }}
  {{- end }}
volumeMounts:
  - {name: data, mountPath: /var/lib/csm}
  - {name: csm-host-key, mountPath: /var/lib/csm-seal}
  - {name: config, mountPath: /etc/csm, readOnly: true}
  - {name: tmp, mountPath: /tmp}
  {{- range .Values.extraVolumeMounts }}
  - {{ toJson . }}
  {{- end }}
{{- end }}
