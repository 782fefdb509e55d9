# The recommended cluster: each acknowledged message is synced on two machines, and any one machine can fail.
requireSeparateMachines: true
nameServers:
  settings:
    node: {sendTimeoutMs: 3000}
    controller: {balanceMasters: true}
brokers:
  settings:
    node: {sendTimeoutMs: 3000}
    broker: {autoCreateTopicEnable: false}
monitoring:
  annotations: true
