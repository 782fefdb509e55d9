{{- if .Values.monitoring.podMonitor.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: cafmq
  labels: {{ merge (dict "app.kubernetes.io/name" "cafmq") .Values.monitoring.podMonitor.labels | include "cafmq.texts" }}
spec:
  jobLabel: app.kubernetes.io/name # the shipped alerts and dashboard select job="cafmq"
  selector:
    matchLabels: {app.kubernetes.io/name: cafmq}
  podMetricsEndpoints:
    - {port: console, path: /metrics, interval: {{ quote .Values.monitoring.podMonitor.interval }}}
{{- end }}
