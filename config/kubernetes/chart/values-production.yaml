# The recommended cluster: each acknowledged message is on two machines, and any one machine can fail.
requireSeparateMachines: true
nameServers:
  settings:
    controller: {balanceMasters: true}
brokers:
  replicas: 3
  settings:
    broker: {minInSyncReplicas: 2, autoCreateTopicEnable: false}
monitoring:
  annotations: true
