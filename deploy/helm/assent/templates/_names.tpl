{{- define "assent.labels" -}}
app.kubernetes.io/name: assent
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{/* The name of the Secret with the shared secret. Empty if the cluster has no shared secret. */}}
{{- define "assent.secret" -}}
{{ if or .Values.existingSecret .Values.secret }}{{ .Values.existingSecret | default .Release.Name }}{{ end }}
{{- end }}

{{/* The URL scheme of the REST API. */}}
{{- define "assent.scheme" -}}
{{ if (.Values.tls).certificate }}https{{ else }}http{{ end }}
{{- end }}

{{/* Where a node is reached: its number comes before. */}}
{{- define "assent.domain" -}}
{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}
