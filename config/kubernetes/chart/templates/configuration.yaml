apiVersion: v1
kind: ConfigMap
metadata:
  name: cafmq
  labels: {app.kubernetes.io/name: cafmq}
data:
  console-users: "" # no users, until the Secret {{ quote .Values.console.secretName }} has a file of this name
  name-server.json: |
    {{- include "cafmq.nameServerJson" .Values | nindent 4 }}
  broker.json: |
    {{- include "cafmq.brokerJson" .Values | nindent 4 }}
  # For `kubectl exec POD -- cafmq ...`.
  operator.json: |
    {{- include "cafmq.operatorDefaults" .Values | fromYaml | toPrettyJson | nindent 4 }}
