# A cluster that goes on when any one pod or machine fails: three name servers, which are also the controllers, and broker-a
# with two copies of every message. docs/installing.md says how to start it, and how to add brokers.
# It needs the Secrets cafmq-tls and cafmq-admin. Pod addresses change, so certificates are verified by the name cafmq-node.
apiVersion: v1
kind: ConfigMap
metadata:
  name: cafmq
  labels: {app.kubernetes.io/name: cafmq}
data:
  console-users: "" # nobody, until the Secret cafmq-console has a file of this name
  name-server.json: |
    {
      "node": {
        "clusterTlsMode": "REQUIRED",
        "clusterTlsCertPath": "/etc/cafmq-tls/tls.crt",
        "clusterTlsKeyPath": "/etc/cafmq-tls/tls.key",
        "clusterTlsTrustCertPath": "/etc/cafmq-tls/ca.crt",
        "clusterTlsServerName": "cafmq-node",
        "tlsServerMode": "ENFORCING",
        "tlsServerCertPath": "/etc/cafmq-tls/tls.crt",
        "tlsServerKeyPath": "/etc/cafmq-tls/tls.key"
      },
      "namesrv": {
        "bindAddress": "0.0.0.0",
        "listenPort": 9876,
        "proxyListenPort": 8080,
        "proxyAdvertisedAddress": "cafmq:8080"
      },
      "controller": {
        "bindAddress": "0.0.0.0",
        "listenPort": 9878,
        "controllerPeers": [
          "cafmq-name-server-0.cafmq-name-servers:9878",
          "cafmq-name-server-1.cafmq-name-servers:9878",
          "cafmq-name-server-2.cafmq-name-servers:9878"
        ],
        "controllerStorePath": "/var/lib/cafmq/controller"
      },
      "console": {"bindAddress": "0.0.0.0", "listenPort": 9880, "usersFile": "/etc/cafmq/console-users"}
    }
  broker.json: |
    {
      "node": {
        "clusterTlsMode": "REQUIRED",
        "clusterTlsCertPath": "/etc/cafmq-tls/tls.crt",
        "clusterTlsKeyPath": "/etc/cafmq-tls/tls.key",
        "clusterTlsTrustCertPath": "/etc/cafmq-tls/ca.crt",
        "clusterTlsServerName": "cafmq-node",
        "tlsServerMode": "ENFORCING",
        "tlsServerCertPath": "/etc/cafmq-tls/tls.crt",
        "tlsServerKeyPath": "/etc/cafmq-tls/tls.key"
      },
      "broker": {
        "brokerRole": "SYNC_MASTER",
        "aclEnable": true,
        "initAuthenticationUser": "FROM_SECRET",
        "bindAddress": "0.0.0.0",
        "listenPort": 10911,
        "namesrvAddr": [
          "cafmq-name-server-0.cafmq-name-servers:9876",
          "cafmq-name-server-1.cafmq-name-servers:9876",
          "cafmq-name-server-2.cafmq-name-servers:9876"
        ],
        "controllerAddr": [
          "cafmq-name-server-0.cafmq-name-servers:9878",
          "cafmq-name-server-1.cafmq-name-servers:9878",
          "cafmq-name-server-2.cafmq-name-servers:9878"
        ]
      },
      "store": {"storePathRootDir": "/var/lib/cafmq/store"},
      "console": {"bindAddress": "0.0.0.0", "listenPort": 9880}
    }
  # For `kubectl exec POD -- cafmq ...`.
  operator.json: |
    {
      "client": {
        "namesrvAddr": [
          "cafmq-name-server-0.cafmq-name-servers:9876",
          "cafmq-name-server-1.cafmq-name-servers:9876",
          "cafmq-name-server-2.cafmq-name-servers:9876"
        ],
        "useTLS": true,
        "tlsCertPath": "/etc/cafmq-tls/tls.crt",
        "tlsKeyPath": "/etc/cafmq-tls/tls.key",
        "tlsTrustCertPath": "/etc/cafmq-tls/ca.crt",
        "tlsServerName": "cafmq-node"
      }
    }
---
# Where clients find the cluster: NAMESRV_ADDR=cafmq:9876, or cafmq:8080 to go through the proxy. For clients outside this
# namespace, write the name under which they reach this Service into proxyAdvertisedAddress.
apiVersion: v1
kind: Service
metadata:
  name: cafmq
  labels: {app.kubernetes.io/name: cafmq}
spec:
  selector: {app.kubernetes.io/name: cafmq, app.kubernetes.io/component: name-server}
  ports:
    - {name: name-server, port: 9876, targetPort: name-server}
    - {name: proxy, port: 8080, targetPort: proxy}
---
# Gives each name server a name of its own. They find one another before they are ready.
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
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: cafmq-name-server
  labels: {app.kubernetes.io/name: cafmq}
spec:
  replicas: 3 # as many as controllerPeers names
  serviceName: cafmq-name-servers
  podManagementPolicy: Parallel # one alone cannot decide anything
  selector:
    matchLabels: {app.kubernetes.io/name: cafmq, app.kubernetes.io/instance: cafmq-name-server}
  template:
    metadata:
      labels: {app.kubernetes.io/name: cafmq, app.kubernetes.io/component: name-server, app.kubernetes.io/instance: cafmq-name-server}
    spec:
      automountServiceAccountToken: false # CafMQ asks Kubernetes nothing
      terminationGracePeriodSeconds: 30 # a node ends by itself within 17
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/instance: cafmq-name-server}
      securityContext:
        runAsNonRoot: true
        runAsUser: 9876
        runAsGroup: 9876
        fsGroup: 9876
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: cafmq
          image: cafmq
          imagePullPolicy: IfNotPresent
          command: [sh, -c]
          args:
            - exec cafmq node --config /etc/cafmq/name-server.json
              --set controller.controllerId=$((${POD_NAME##*-} + 1))
          env:
            - {name: CAFMQ_CONFIG, value: /etc/cafmq/operator.json}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          ports:
            - {name: name-server, containerPort: 9876}
            - {name: proxy, containerPort: 8080}
            - {name: controller, containerPort: 9878}
            - {name: console, containerPort: 9880}
          lifecycle: # serves on until no new client is sent here
            preStop: {exec: {command: [sleep, "3"]}}
          startupProbe: # reading a long log after a crash may take its time
            httpGet: {path: /health, port: console}
            periodSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: {path: /health, port: console}
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe: # clients come after the brokers, which look for the new address of a pod every few seconds
            httpGet: {path: /ready, port: console}
            initialDelaySeconds: 15
            periodSeconds: 2
            timeoutSeconds: 2
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 1Gi}
          volumeMounts:
            - {name: configuration, mountPath: /etc/cafmq, readOnly: true}
            - {name: tls, mountPath: /etc/cafmq-tls, readOnly: true}
            - {name: store, mountPath: /var/lib/cafmq}
      volumes:
        - name: tls
          secret: {secretName: cafmq-tls, defaultMode: 288} # 0440
        - name: configuration
          projected:
            sources:
              - configMap: {name: cafmq}
              - secret: {name: cafmq-console, optional: true}
  volumeClaimTemplates:
    - metadata:
        name: store
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
---
# For more brokers copy this StatefulSet, and write broker-b for broker-a in it.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: cafmq-broker-a
  labels: {app.kubernetes.io/name: cafmq}
spec:
  replicas: 2 # copies of each message
  minReadySeconds: 10 # time to catch up, before the other one restarts
  serviceName: cafmq-brokers
  podManagementPolicy: Parallel # each is the master when the other is away
  selector:
    matchLabels: {app.kubernetes.io/name: cafmq, app.kubernetes.io/instance: cafmq-broker-a}
  template:
    metadata:
      labels: {app.kubernetes.io/name: cafmq, app.kubernetes.io/component: broker, app.kubernetes.io/instance: cafmq-broker-a}
    spec:
      automountServiceAccountToken: false # CafMQ asks Kubernetes nothing
      terminationGracePeriodSeconds: 30 # a node ends by itself within 17
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/instance: cafmq-broker-a}
      securityContext:
        runAsNonRoot: true
        runAsUser: 9876
        runAsGroup: 9876
        fsGroup: 9876
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: cafmq
          image: cafmq
          imagePullPolicy: IfNotPresent
          command: [bash, -ec]
          args: # the password goes through standard input, because process lists show arguments
            - text=`cat /etc/cafmq/broker.json`; password=`cat /etc/cafmq-admin/password`;
              exec cafmq node --config -
              --set broker.brokerName=broker-a
              --set broker.brokerId=$((${POD_NAME##*-} + 1))
              --set broker.brokerIP1=$POD_IP
              <<<"${text/FROM_SECRET/"admin:$password"}"
          env:
            - {name: CAFMQ_CONFIG, value: /etc/cafmq/operator.json}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          ports:
            - {name: broker, containerPort: 10911}
            - {name: console, containerPort: 9880}
          startupProbe: # reading a long log after a crash may take its time
            httpGet: {path: /health, port: console}
            periodSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: {path: /health, port: console}
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /ready, port: console}
            periodSeconds: 2
            timeoutSeconds: 2
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            requests: {cpu: 100m, memory: 1Gi}
            limits: {memory: 4Gi}
          volumeMounts:
            - {name: configuration, mountPath: /etc/cafmq, readOnly: true}
            - {name: tls, mountPath: /etc/cafmq-tls, readOnly: true}
            - {name: admin, mountPath: /etc/cafmq-admin, readOnly: true}
            - {name: store, mountPath: /var/lib/cafmq}
      volumes:
        - name: tls
          secret: {secretName: cafmq-tls, defaultMode: 288} # 0440
        - name: admin
          secret: {secretName: cafmq-admin, defaultMode: 288} # 0440
        - name: configuration
          configMap: {name: cafmq}
  volumeClaimTemplates:
    - metadata:
        name: store
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 50Gi}
---
# Whoever empties a machine waits until the others are complete again.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cafmq-name-server
  labels: {app.kubernetes.io/name: cafmq}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/instance: cafmq-name-server}
---
# Whoever empties a machine waits until the others are complete again.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cafmq-broker-a
  labels: {app.kubernetes.io/name: cafmq}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/instance: cafmq-broker-a}
---
# Only pods of this namespace reach the ports. Add the namespaces of your applications and of your monitoring.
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
