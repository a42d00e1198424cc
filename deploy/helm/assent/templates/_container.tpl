{{/* The fields that all containers of a pod share. */}}
{{- define "assent.container" -}}
image: "{{ required "Set image.repository." .Values.image.repository }}:{{ include "assent.scalar" (list "image.tag" (.Values.image.tag | default .Chart.AppVersion)) }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
resources: {{- toYaml .Values.resources | nindent 2 }}
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
{{- end }}
