# Five nodes with encrypted links, each with a volume of its own:
#
#   coterie keygen coterie-0 coterie-1 coterie-2 coterie-3 coterie-4
#   kubectl create secret generic coterie-keys --from-file=keys
#   kubectl apply -f apps/cluster/deploy/kubernetes.yaml
#
# The five voters are named below, and keep their names when they restart. HTTP has no authentication: any client that reaches port
# 7101 can read and write.
apiVersion: v1
kind: Service
metadata:
  name: coterie
  labels: { app: coterie }
spec:
  selector: { app: coterie }
  ports:
    - { name: http, port: 7101 }
---
# The nodes find each other by this name, which resolves to the addresses of all of them.
apiVersion: v1
kind: Service
metadata:
  name: coterie-nodes
  labels: { app: coterie }
spec:
  clusterIP: None
  # A node is ready only once there is a leader, and to elect one the nodes must find each other before.
  publishNotReadyAddresses: true
  selector: { app: coterie }
  ports:
    - { name: nodes, port: 7201 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: coterie
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: coterie }
---
# Only nodes can connect to the port for links between nodes.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: coterie
spec:
  podSelector:
    matchLabels: { app: coterie }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 7101 }]
    - ports: [{ port: 7201 }]
      from:
        - podSelector:
            matchLabels: { app: coterie }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: coterie
spec:
  serviceName: coterie-nodes
  replicas: 5
  # If they started one by one, the first would wait forever for a majority.
  podManagementPolicy: Parallel
  # With Parallel, a rolling update can stop a pod while another one is down. Delete the pods one at a time instead.
  updateStrategy: { type: OnDelete }
  selector:
    matchLabels: { app: coterie }
  template:
    metadata:
      labels: { app: coterie }
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7101"
        prometheus.io/path: /metrics
    spec:
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: coterie }
      containers:
        - name: node
          # The name of the image in your registry.
          image: coterie
          args:
            - node
            - --id=$(POD_NAME)
            - --cluster=demo
            - --directory=/data/node
            - --keys=/keys
            - --http=0.0.0.0:7101
            - --insecure-http
            - --listen=tcp://$(POD_IP):7201
            - --peers=coterie-0,coterie-1,coterie-2,coterie-3,coterie-4
            - --seeds=dns://coterie-nodes:7201
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_IP
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
          ports:
            - { name: http, containerPort: 7101 }
            - { name: nodes, containerPort: 7201 }
          # A pod leaves its services while it stops, not before. Needs Kubernetes 1.30.
          lifecycle:
            preStop: { sleep: { seconds: 5 } }
          # A node listens only once it has read its data. It gets ten minutes for that.
          startupProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 2
            failureThreshold: 300
            timeoutSeconds: 2
          # /livez does not fail when there is no majority, since restarting nodes would not help.
          livenessProbe:
            httpGet: { path: /livez, port: http }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 5
            timeoutSeconds: 2
          resources:
            requests: { cpu: 250m, memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: keys, mountPath: /keys, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: keys
          # 288 is 0440: the node refuses keys that other users can read.
          secret: { secretName: coterie-keys, defaultMode: 288 }
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
