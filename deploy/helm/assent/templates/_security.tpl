{{/*
Adds the properties that authenticate callers, and rejects combinations with which a pod could not become ready.
Takes a list of the dictionary, the root context and the flattened settings.
*/}}
{{- define "assent.securityProperties" -}}
{{- $properties := index . 0 }}
{{- $root := index . 1 }}
{{- $settings := index . 2 }}
{{- $values := $root.Values }}
{{- $shared := include "assent.secret" $root }}
{{- $clientsInSettings := hasKey $settings "assent.security.clients[0].name" }}
{{- if and $values.clients $clientsInSettings }}
  {{- fail "Clients are listed in both clients and settings. Move all of them to clients." }}
{{- end }}
{{- $hasNodeClient := false }}
{{- range $i, $client := $values.clients }}
  {{- include "assent.clientProperties" (list $properties $root $i $client) }}
  {{- if and $client.existingSecret (regexMatch "(?i)\\bNODE\\b" (join "," $client.roles)) }}
    {{- $hasNodeClient = true }}
  {{- end }}
{{- end }}
{{- if $shared }}
  {{- $_ := set $properties "assent.security.secret-file" "/secret/secret" }}
{{- else if not (or $hasNodeClient $clientsInSettings) }}
  {{- fail "Set existingSecret or secret, or add an entry to clients that has the role NODE and an existingSecret." }}
{{- end }}
{{- if $values.twoPerson }}
  {{- if $shared }}
    {{- fail "twoPerson cannot be combined with a shared secret. Remove secret and existingSecret, and use clients." }}
  {{- end }}
  {{- include "assent.flatten" (list $properties "assent.security.two-person" $values.twoPerson) }}
{{- end }}
{{- include "assent.flatten" (list $properties "assent.security.jwt" $values.jwt) }}
{{- range $name, $value := $settings }}
  {{- if and (regexMatch "(?i)^assent\\.security\\.(clients\\W+\\d+\\W+|participant[-_]?)?secret$" $name) (not (hasPrefix "${" $value)) }}
    {{- fail (printf "settings would put %s on the command line. Use existingSecret, clients, a file or extraEnv." $name) }}
  {{- end }}
{{- end }}
{{- if eq (get $settings "server.ssl.client-auth" | lower) "need" }}
  {{- fail "The Kubernetes probes have no client certificate. Set server.ssl.client-auth to want instead of need." }}
{{- end }}
{{- end }}

{{/* Adds one entry of clients. Takes a list of the dictionary, the root context, the index and the entry. */}}
{{- define "assent.clientProperties" -}}
{{- $properties := index . 0 }}
{{- $root := index . 1 }}
{{- $entry := printf "clients[%d]" (index . 2) }}
{{- $client := index . 3 }}
{{- if not (and (kindIs "string" $client.name) (regexMatch "^[A-Za-z0-9_@-][A-Za-z0-9._@-]{0,63}$" (toString $client.name))) }}
  {{- fail (printf "Set %s.name to a string of up to 64 letters, digits and ._@- that does not start with a dot." $entry) }}
{{- end }}
{{- if not $client.roles }}
  {{- fail (printf "Set %s.roles to one or more of INITIATOR, PARTICIPANT, OPERATOR, VIEWER, PAUSER and NODE." $entry) }}
{{- end }}
{{- if not (or $client.existingSecret $client.certificate) }}
  {{- fail (printf "Set %s.existingSecret or %s.certificate." $entry $entry) }}
{{- end }}
{{- $prefix := print "assent.security." $entry }}
{{- include "assent.flatten" (list $properties $prefix (omit $client "existingSecret" "key")) }}
{{- if $client.existingSecret }}
  {{- $_ := set $properties (print $prefix ".secret-file") (printf "/clients/%s/secret" $client.name) }}
{{- end }}
{{- if $client.certificate }}
  {{- if not ($root.Values.tls).certificate }}
    {{- fail (printf "%s.certificate requires TLS. Set tls.certificate." $entry) }}
  {{- end }}
  {{- $_ := set $properties "server.ssl.client-auth" "want" }}
{{- end }}
{{- end }}
