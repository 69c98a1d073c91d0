memberlist:
  cluster_label: scale
ingester:
  ring:
    heartbeat_timeout: 1h
