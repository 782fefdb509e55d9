{{- if .Values.networkPolicy.enabled -}}
# Only pods of this namespace reach all ports. Applications and monitoring in other namespaces need rules of their own.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: cafmq
  labels: {app.kubernetes.io/name: cafmq}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: cafmq}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {}
    {{- with .Values.networkPolicy.clientNamespaces }}
    - from:
        - namespaceSelector:
            matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: {{ toJson . }}}]
      ports: [{port: 9876}, {port: 8080}, {port: 10911}, {port: 10909}]
    {{- end }}
    {{- with .Values.monitoring.namespaces }}
    - from:
        - namespaceSelector:
            matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: {{ toJson . }}}]
      ports: [{port: 9880}]
    {{- end }}
{{- end }}
