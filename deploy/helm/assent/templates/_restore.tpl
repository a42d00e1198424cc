{{/*
Rejects values with which a restore cannot work. Only initial nodes grant a restore. initialNodes also keeps the pods from
creating an empty cluster if restore is unset too early.
*/}}
{{- define "assent.checkRestore" -}}
{{- if .Values.restore }}
  {{- if ne (int .Values.initialNodes) (int .Values.nodes) }}
    {{- fail (printf "While restore is true, initialNodes must equal nodes. To restore, set initialNodes to %d. If the restore is complete, set restore to false." (int .Values.nodes)) }}
  {{- end }}
{{- end }}
{{- end }}

{{/*
The script that holds pod 0 until the operator has copied the backups. Its arguments are the data and backup directories.
It deletes the confirmation, because an emptyDir survives a reboot of the host, which the data may not.
*/}}
{{- define "assent.awaitBackups" -}}
trap 'exit 143' TERM
[ "$POD" = {{ .Release.Name }}-0 ] || exit 0
if find "$1/raft" -type f ! -name lock 2>/dev/null | grep -q .; then
  echo "Skipping the restore, because $1 contains data. If the restore is complete, set restore to false."
  exit 0
fi
echo "Waiting for the backups. Copy them into $2, and then create the file $2/ready."
echo "If the other pods still have their data, set restore to false and run deploy/helm/rollout instead."
until [ -e "$2/ready" ]; do sleep 1; done
rm "$2/ready"
{{- end }}
