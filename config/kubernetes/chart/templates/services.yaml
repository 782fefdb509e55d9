# Where clients find the cluster: NAMESRV_ADDR=cafmq:9876, or cafmq:8080 to go through the proxy. For clients outside this
# namespace, write the name under which they reach this Service into proxyAdvertisedAddress.
apiVersion: v1
kind: Service
metadata:
  name: cafmq
  labels: {app.kubernetes.io/name: cafmq}
  {{- with .Values.service.annotations }}
  annotations: {{ include "cafmq.texts" . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {app.kubernetes.io/name: cafmq, app.kubernetes.io/component: name-server}
  ports:
    - {name: name-server, port: 9876, targetPort: name-server}
    - {name: proxy, port: 8080, targetPort: proxy}
---
# Gives each name server a DNS name. They find one another before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: cafmq-name-servers
  labels: {app.kubernetes.io/name: cafmq}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: cafmq, app.kubernetes.io/component: name-server}
  ports:
    - {name: name-server, port: 9876}
    - {name: controller, port: 9878}
    - {name: console, port: 9880}
---
apiVersion: v1
kind: Service
metadata:
  name: cafmq-brokers
  labels: {app.kubernetes.io/name: cafmq}
spec:
  clusterIP: None
  selector: {app.kubernetes.io/name: cafmq, app.kubernetes.io/component: broker}
  ports:
    - {name: broker, port: 10911}
    - {name: console, port: 9880}
