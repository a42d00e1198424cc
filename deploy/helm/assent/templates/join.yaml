# Tells each pod without data through which node to join. This is not part of the pod template, so scaling outdates no pod.
# It is empty while the first nodes create the cluster. Afterwards they join too, so that a pod that has lost its volume
# never creates a second cluster. During a restore, pod 0 reads the backups instead of joining.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-join
  labels: {{- include "assent.labels" . | nindent 4 }}
{{- if .Values.initialNodes }}
data:
  {{- range $i := until (int .Values.nodes) }}
  {{- if and $.Values.restore (eq $i 0) }}
  {{ $.Release.Name }}-0.properties: assent.cluster.restore=/restore
  {{- else }}
  {{- $other := include "assent.node" (list $ (printf "%s-%d" $.Release.Name (ternary 1 0 (eq $i 0)))) | fromJson }}
  {{ $.Release.Name }}-{{ $i }}.properties: assent.cluster.join={{ $other.url }}
  {{- end }}
  {{- end }}
{{- end }}
