# The recommended cluster: each acknowledged message is on two machines, and any one machine can fail.
requireSeparateMachines: true
nameServers:
  settings:
    node: {sendTimeoutMs: 3000}
    controller: {balanceMasters: true}
brokers:
  replicas: 3
  settings:
    node: {sendTimeoutMs: 3000}
    broker: {minInSyncReplicas: 2, autoCreateTopicEnable: false}
monitoring:
  annotations: true
