{{- if .Values.serviceAccount.create -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ required "serviceAccount.create needs serviceAccount.name" .Values.serviceAccount.name | quote }}
  labels: {app.kubernetes.io/name: cafmq}
  annotations: {{ include "cafmq.texts" .Values.serviceAccount.annotations }}
{{- end }}
