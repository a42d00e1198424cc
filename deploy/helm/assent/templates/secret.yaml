{{- if and .Values.secret (not .Values.existingSecret) }}
{{- $secrets := regexFindAll "\\S+" (toString .Values.secret) -1 }}
{{- if not (has (len $secrets) (list 1 2)) }}
{{- fail "secret must contain one value, or two values separated by white space during a rotation." }}
{{- end }}
{{- range $secrets }}
{{- if lt (len .) 32 }}
{{- fail "Each value in secret must have at least 32 characters." }}
{{- end }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "assent.labels" . | nindent 4 }}
stringData:
  secret: {{ .Values.secret | quote }}
{{- end }}
