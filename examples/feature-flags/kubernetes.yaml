# Three replicas of the service that find each other by one name. What each line is for: docs/deployment.md
# That page also has the command that creates the Secret `flags`.
apiVersion: v1
kind: Service
metadata:
  name: flags
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: flags }
  ports:
    - { name: gossip-udp, port: 7946, protocol: UDP }
    - { name: gossip-tcp, port: 7946, protocol: TCP }
    - { name: http, port: 8080, protocol: TCP }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: flags
spec:
  serviceName: flags
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: flags }
  template:
    metadata:
      labels: { app: flags }
    spec:
      terminationGracePeriodSeconds: 40
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: flags
          image: registry.example/flags:1.0.0
          command: [node, /app/flag-service.js]
          args:
            - --name=$(POD_NAME)
            - --listen=0.0.0.0
            - --gossip=7946
            - --http=8080
            - --data-dir=/data
            - --join=dns+flags.$(POD_NAMESPACE).svc.cluster.local:7946
          env:
            - name: CLUSTER_KEY
              valueFrom: { secretKeyRef: { name: flags, key: cluster-key } }
            - name: API_TOKEN
              valueFrom: { secretKeyRef: { name: flags, key: api-token } }
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
          ports:
            - { name: gossip-udp, containerPort: 7946, protocol: UDP }
            - { name: gossip-tcp, containerPort: 7946, protocol: TCP }
            - { name: http, containerPort: 8080, protocol: TCP }
          readinessProbe:
            httpGet: { path: /members, port: http }
            periodSeconds: 5
          livenessProbe:
            httpGet: { path: /members, port: http }
            periodSeconds: 10
            failureThreshold: 6
          resources:
            requests: { cpu: 50m, memory: 96Mi }
            limits: { memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 100Mi } }
