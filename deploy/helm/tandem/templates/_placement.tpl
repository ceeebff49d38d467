{{/* Takes a component. Returns its affinity and its spread constraints as JSON. */}}
{{- define "tandem.placement" -}}
{{- $ownPods := dict "matchLabels" .selector -}}
{{- $affinity := deepCopy (.pod.affinity | default dict) -}}
{{- if and (ne .command "up") (not (hasKey $affinity "podAntiAffinity")) -}}
  {{- $terms := list -}}
  {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" -}}
    {{- $terms = append $terms (dict "weight" 100 "podAffinityTerm" (dict "topologyKey" . "labelSelector" $ownPods)) -}}
  {{- end -}}
  {{- $_ := set $affinity "podAntiAffinity" (dict "preferredDuringSchedulingIgnoredDuringExecution" $terms) -}}
{{- end -}}
{{- /* A constraint without a selector counts no pods, and so spreads none. */ -}}
{{- $constraints := deepCopy (.pod.topologySpreadConstraints | default list) -}}
{{- range $constraints -}}
  {{- if not (hasKey . "labelSelector") }}{{ $_ := set . "labelSelector" $ownPods }}{{ end -}}
{{- end -}}
{{- dict "affinity" $affinity "topologySpreadConstraints" $constraints | toJson -}}
{{- end }}
