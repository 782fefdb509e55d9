{{- if .Values.backup.destination }}
{{- $pods := dict "values" .Values "role" .Values.brokers }}
{{- range $broker := .Values.brokers.names }}
{{- $arguments := concat (list "backup" "create" (print (trimSuffix "/" $.Values.backup.destination) "/" $broker)
      "--store" "/var/lib/cafmq/store" "--keep" (int $.Values.backup.keep | toString)) $.Values.backup.arguments }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: cafmq-copy-{{ $broker }} {{- /* at most 52 characters */}}
  labels: {app.kubernetes.io/name: cafmq}
spec:
  schedule: {{ quote $.Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          labels: {app.kubernetes.io/name: cafmq-backup}
        spec:
          restartPolicy: Never
          {{- include "cafmq.podSettings" $pods | nindent 10 }}
          affinity:
            podAffinity: # only pods of one machine can share a volume
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels: {statefulset.kubernetes.io/pod-name: cafmq-{{ $broker }}-0}
          containers:
            - name: backup
              command: [cafmq]
              args: {{ toJson $arguments | replace "$" "$$" }} {{- /* Kubernetes would expand $(NAME) */}}
              env: {{ toJson $pods.role.env }}
              {{- include "cafmq.image" $pods | nindent 14 }}
              volumeMounts:
                - {name: store, mountPath: /var/lib/cafmq}
                {{- include "cafmq.entries" $pods.role.volumeMounts | indent 16 }}
          volumes:
            - name: store
              persistentVolumeClaim: {claimName: store-cafmq-{{ $broker }}-0}
            {{- include "cafmq.entries" $pods.role.volumes | indent 12 }}
{{- end }}
{{- end }}
