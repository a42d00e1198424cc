{{/* The number of nodes with which the cluster was created. */}}
{{- define "assent.initialNodes" -}}
{{ int (.Values.initialNodes | default .Values.nodes) }}
{{- end }}

{{/* A node's entry in assent.cluster.nodes, as JSON. Takes a list of the root context and the pod's name. */}}
{{- define "assent.node" -}}
{{- $root := index . 0 }}
{{- $host := printf "%s.%s" (index . 1) (include "assent.domain" $root) }}
{{- $url := printf "%s://%s:8080" (include "assent.scheme" $root) $host }}
{{- toJson (dict "id" (index . 1) "url" $url "raft" (print $host ":9080")) }}
{{- end }}

{{/*
Rejects a number of nodes that would damage the installed cluster. Takes a list of the root context and the installed
StatefulSet, which is empty at the installation and whenever Helm renders without access to Kubernetes.
*/}}
{{- define "assent.checkScaling" -}}
{{- $root := index . 0 }}
{{- $installed := index . 1 }}
{{- if $installed }}
  {{- $nodes := int $root.Values.nodes }}
  {{- $running := int $installed.spec.replicas }}
  {{- $arguments := join " " (first $installed.spec.template.spec.containers).args }}
  {{- $initial := len (regexFindAll "--assent\\.cluster\\.nodes\\[[0-9]+\\]\\.id=" $arguments -1) }}
  {{- $scaled := or (ne $nodes $initial) (and (gt $running 0) (ne $running $initial)) }}
  {{- if or (ne $initial (int (include "assent.initialNodes" $root))) (and $scaled (not $root.Values.initialNodes)) }}
    {{- fail (printf "The cluster was created with %d nodes. Set initialNodes to %d, and keep that value whenever you change nodes." $initial $initial) }}
  {{- end }}
  {{- if and (gt $nodes $initial) (not (contains "--assent.node.url=" $arguments)) }}
    {{- fail (printf "The installed chart cannot add nodes. First upgrade with nodes=%d, run deploy/helm/rollout and raise the cluster version." $initial) }}
  {{- end }}
  {{- $permit := get ($installed.metadata.annotations | default dict) "assent.io/scale-down" }}
  {{- if and (lt $nodes $running) (ne $permit (printf "%d@%d" $nodes (int $installed.metadata.generation))) }}
    {{- fail (printf "Lowering nodes from %d to %d would stop members of the cluster. First run: deploy/helm/scale-down %s %s %d <coordinator URL>" $running $nodes $root.Release.Namespace $root.Release.Name $nodes) }}
  {{- end }}
{{- end }}
{{- end }}
