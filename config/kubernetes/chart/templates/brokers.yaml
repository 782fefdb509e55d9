{{- range $broker := .Values.brokers.names }}
{{- $pods := dict "name" (print "cafmq-" $broker) "component" "broker" "values" $.Values "role" $.Values.brokers
      "configuration" (include "cafmq.brokerJson" $.Values) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $pods.name }}
  labels: {app.kubernetes.io/name: cafmq}
spec:
  replicas: {{ $pods.role.replicas }} # each has every message
  minReadySeconds: 10 # time to catch up before the next replica restarts
  serviceName: cafmq-brokers
  podManagementPolicy: Parallel # any replica can be the master
  selector:
    matchLabels: {app.kubernetes.io/name: cafmq, app.kubernetes.io/instance: {{ $pods.name }}}
  template:
    metadata:
      {{- include "cafmq.podMetadata" $pods | nindent 6 }}
    spec:
      {{- include "cafmq.podSettings" $pods | nindent 6 }}
      containers:
        - name: cafmq
          command: [bash, -ec]
          {{- if $.Values.authentication.enabled }}
          args: # the password goes through standard input, because process lists show arguments
            - text=`cat /etc/cafmq/broker.json`; password=`cat /etc/cafmq-admin/password`;
              exec cafmq node --config -
          {{- else }}
          args:
            - exec cafmq node --config /etc/cafmq/broker.json
          {{- end }}
              --set broker.brokerName={{ $broker }}
              --set broker.brokerId=$((${POD_NAME##*-} + 1))
              --set broker.brokerIP1=$POD_IP
          {{- if $.Values.authentication.enabled }}
              <<<"${text/FROM_SECRET/"admin:$password"}"
          {{- end }}
          env:
            - {name: CAFMQ_CONFIG, value: /etc/cafmq/operator.json}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          ports:
            - {name: broker, containerPort: 10911}
            - {name: console, containerPort: 9880}
          readinessProbe:
            httpGet: {path: /ready, port: console}
            periodSeconds: 2
            timeoutSeconds: 2
          {{- include "cafmq.containerSettings" $pods | nindent 10 }}
          {{- if $.Values.authentication.enabled }}
            - {name: admin, mountPath: /etc/cafmq-admin, readOnly: true}
          {{- end }}
      volumes:
        {{- if $.Values.tls.enabled }}
        - name: tls
          secret: {secretName: {{ $.Values.tls.secretName }}, defaultMode: 288} # 0440
        {{- end }}
        {{- if $.Values.authentication.enabled }}
        - name: admin
          secret: {secretName: {{ $.Values.authentication.secretName }}, defaultMode: 288} # 0440
        {{- end }}
        - name: configuration
          configMap: {name: cafmq}
  {{- include "cafmq.claims" $pods | nindent 2 }}
---
{{ include "cafmq.disruptionBudget" $pods }}
{{- end }}
