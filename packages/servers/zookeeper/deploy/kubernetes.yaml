# Three members with encrypted links, each with its own volume. Needs Kubernetes 1.31. See docs/containers.md.
#
#   kubectl create secret generic coterie-zookeeper --from-literal=members="$(openssl rand -hex 32)"
#   kubectl apply -f packages/servers/zookeeper/deploy/kubernetes.yaml
apiVersion: v1
kind: Service
metadata:
  name: coterie-zookeeper
  labels: { app: coterie-zookeeper }
spec:
  selector: { app: coterie-zookeeper }
  ports:
    - { name: client, port: 2181 }
---
# Gives each member a name that stays when its pod gets another address.
apiVersion: v1
kind: Service
metadata:
  name: coterie-zookeeper-members
  labels: { app: coterie-zookeeper }
spec:
  clusterIP: None
  # A member is ready only when there is a leader, so the members must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { app: coterie-zookeeper }
  ports:
    - { name: members, port: 2888 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: coterie-zookeeper
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: coterie-zookeeper }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: coterie-zookeeper
spec:
  podSelector:
    matchLabels: { app: coterie-zookeeper }
  policyTypes: [Ingress]
  ingress:
    # Clients need no login, so only pods with this label may connect.
    - ports: [{ port: 2181 }]
      from:
        - podSelector:
            matchLabels: { coterie-zookeeper-client: "true" }
    - ports: [{ port: 7000 }]
    - ports: [{ port: 2888 }]
      from:
        - podSelector:
            matchLabels: { app: coterie-zookeeper }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: coterie-zookeeper
spec:
  serviceName: coterie-zookeeper-members
  # The members are also listed below. This number alone does not change the cluster.
  replicas: 3
  # ZooKeeper's ids begin with 1.
  ordinals: { start: 1 }
  # If the pods started one by one, the first would wait forever for a majority.
  podManagementPolicy: Parallel
  # With Parallel, a rolling update can stop a pod while another one is down. Delete the pods one at a time instead.
  updateStrategy: { type: OnDelete }
  selector:
    matchLabels: { app: coterie-zookeeper }
  template:
    metadata:
      labels: { app: coterie-zookeeper }
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7000"
    spec:
      # A server could mistake the variables of services, such as ETCD_PORT, for settings.
      enableServiceLinks: false
      automountServiceAccountToken: false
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
                  matchLabels: { app: coterie-zookeeper }
      containers:
        - name: zookeeper
          # Replace this with the image in your registry.
          image: registry.example/coterie-zookeeper
          args:
            - --data=/data/member
            - --listen-peers=0.0.0.0:2888
            - --metrics-port=7000
            - --secret-file=/secrets/members
          env:
            - name: ZOO_MY_ID
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            - name: ZOO_SERVERS
              value: >-
                server.1=coterie-zookeeper-1.coterie-zookeeper-members:2888:3888;2181
                server.2=coterie-zookeeper-2.coterie-zookeeper-members:2888:3888;2181
                server.3=coterie-zookeeper-3.coterie-zookeeper-members:2888:3888;2181
            - { name: ZOO_TICK_TIME, value: "2000" }
            - { name: ZOO_4LW_COMMANDS_WHITELIST, value: "srvr,ruok,mntr,conf" }
          ports:
            - { name: client, containerPort: 2181 }
            - { name: metrics, containerPort: 7000 }
            - { name: members, containerPort: 2888 }
          # Gives the service time to stop sending new clients to this pod.
          lifecycle:
            preStop: { sleep: { seconds: 5 } }
          # A member listens only after it has read its data. It gets ten minutes for that.
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 2
            failureThreshold: 300
            timeoutSeconds: 2
          # /livez does not fail without a majority, because a restart would not help.
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            requests: { cpu: 250m, memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: secrets, mountPath: /secrets, readOnly: true }
      volumes:
        - name: secrets
          # 288 is the mode 0440.
          secret: { secretName: coterie-zookeeper, defaultMode: 288 }
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
