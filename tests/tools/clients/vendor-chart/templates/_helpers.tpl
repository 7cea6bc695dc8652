{{- define "restricted" -}}
securityContext: {runAsUser: 1001, runAsNonRoot: true, readOnlyRootFilesystem: true}
{{- end -}}
