{{- if .Values.monitoring.rules.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: cafmq
  labels: {{ merge (dict "app.kubernetes.io/name" "cafmq") .Values.monitoring.rules.labels | include "cafmq.texts" }}
spec:
  {{- .Files.Get "alerts.yml" | nindent 2 }}
{{- end }}
