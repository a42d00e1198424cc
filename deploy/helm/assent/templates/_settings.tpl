{{/*
Formats a scalar. Takes a list of the value's name and the value.
Helm reads every number in a values file as a float, and would print 1000000 as 1e+06.
*/}}
{{- define "assent.scalar" -}}
{{- $value := index . 1 }}
{{- if kindIs "float64" $value }}
  {{- if or (ge $value 9007199254740992.0) (le $value -9007199254740992.0) }}
    {{- fail (printf "%s is too large for Helm to read exactly. Put the number in quotes." (first .)) }}
  {{- end }}
  {{- toJson $value }}
{{- else }}
  {{- toString $value }}
{{- end }}
{{- end }}

{{/*
Adds a value to a dictionary of Spring properties. Takes a list of the dictionary, the property name and the value.
As in application.yaml, a map becomes name.key and a list becomes name[index]. A null value is skipped.
*/}}
{{- define "assent.flatten" -}}
{{- $properties := index . 0 }}
{{- $name := index . 1 }}
{{- $value := index . 2 }}
{{- if kindIs "map" $value }}
  {{- range $key, $nested := $value }}
    {{- $separator := ternary "" "." (or (empty $name) (hasPrefix "[" $key)) }}
    {{- include "assent.flatten" (list $properties (print $name $separator $key) $nested) }}
  {{- end }}
{{- else if and (kindIs "slice" $value) $value }}
  {{- range $i, $element := $value }}
    {{- include "assent.flatten" (list $properties (printf "%s[%d]" $name $i) $element) }}
  {{- end }}
{{- else if not (kindIs "invalid" $value) }}
  {{- if or (empty $name) (contains "=" $name) }}
    {{- fail (printf "%q is not a valid property name. Write each property as \"name: value\"." $name) }}
  {{- end }}
  {{- if hasKey $properties $name }}
    {{- fail (printf "%s is set twice, with dotted and with nested keys. Use one form. With --set, escape dots as \\." $name) }}
  {{- end }}
  {{- $_ := set $properties $name (ternary "" (include "assent.scalar" (list $name $value)) (kindIs "slice" $value)) }}
{{- end }}
{{- end }}

{{/*
The coordinator's command-line arguments, as YAML list items.
Each property appears once, because Spring would join the values of a repeated argument with commas.
*/}}
{{- define "assent.arguments" -}}
{{- $settings := dict }}
{{- include "assent.flatten" (list $settings "" .Values.settings) }}
{{- $properties := dict }}
{{- include "assent.clusterProperties" (list $properties $) }}
{{- include "assent.securityProperties" (list $properties $ $settings) }}
{{- if not .Values.allowedHosts }}
  {{- fail "Set allowedHosts to the hosts of the participants." }}
{{- end }}
{{- $hosts := join "," .Values.allowedHosts }}
{{- $locations := "optional:file:/join/$(POD).properties" }}
{{- range $name, $value := $settings }}
  {{- if regexMatch "^assent\\.delivery\\.allowed-hosts(\\[\\d+\\])?$" $name }}
    {{- $hosts = print $hosts "," $value }}
  {{- else if regexMatch "^spring\\.config\\.additional-location(\\[\\d+\\])?$" $name }}
    {{- $locations = print $locations "," $value }}
  {{- else }}
    {{- $_ := set $properties $name $value }}
  {{- end }}
{{- end }}
{{- $_ := set $properties "assent.delivery.allowed-hosts" $hosts }}
{{- $_ := set $properties "spring.config.additional-location" $locations }}
{{- range $name, $value := $properties }}
{{- /* Kubernetes expands $(NAME) in arguments, and reduces $$ to $. */}}
- {{ printf "--%s=%s" $name $value | replace "$" "$$" | replace "$$(POD)" "$(POD)" | quote }}
{{- end }}
{{- end }}

{{/* Adds this node, the initial nodes and their TLS configuration. Takes a list of the dictionary and the root context. */}}
{{- define "assent.clusterProperties" -}}
{{- $properties := index . 0 }}
{{- $root := index . 1 }}
{{- $nodes := list }}
{{- range $i := until (int (include "assent.initialNodes" $root)) }}
  {{- $nodes = append $nodes (include "assent.node" (list $root (printf "%s-%d" $root.Release.Name $i)) | fromJson) }}
{{- end }}
{{- include "assent.flatten" (list $properties "assent.node" (include "assent.node" (list $root "$(POD)") | fromJson)) }}
{{- /* A cluster that starts with fewer than three nodes gets three replicas as it grows. */}}
{{- include "assent.flatten" (list $properties "assent.cluster" (dict "nodes" $nodes "replicas" (max 3 (len $nodes)))) }}
{{- if $root.Values.raft.certificate }}
  {{- $_ := set $properties "assent.raft.ssl-bundle" "nodes" }}
  {{- include "assent.pemBundle" (list $properties "nodes" "/certificate") }}
{{- end }}
{{- if $root.Values.raft.open }}
  {{- $_ := set $properties "assent.raft.open" "true" }}
{{- end }}
{{- if ($root.Values.tls).certificate }}
  {{- $_ := set $properties "server.ssl.bundle" "server" }}
  {{- include "assent.pemBundle" (list $properties "server" "/tls") }}
{{- end }}
{{- end }}

{{/* Adds an SSL bundle that is reloaded when its Secret changes. Takes a list of the dictionary, its name and the mount path. */}}
{{- define "assent.pemBundle" -}}
{{- $directory := print "file:" (index . 2) }}
{{- include "assent.flatten" (list (index . 0) (print "spring.ssl.bundle.pem." (index . 1)) (dict
    "reload-on-update" true
    "keystore.certificate" (print $directory "/tls.crt")
    "keystore.private-key" (print $directory "/tls.key")
    "truststore.certificate" (print $directory "/ca.crt"))) }}
{{- end }}
