# Three members with encrypted links, each with its own volume. Needs Kubernetes 1.31. See docs/containers.md.
#
#   kubectl create secret generic coterie-etcd --from-literal=members="$(openssl rand -hex 32)"
#   kubectl apply -f packages/servers/etcd/deploy/kubernetes.yaml
apiVersion: v1
kind: Service
metadata:
  name: coterie-etcd
  labels: { app: coterie-etcd }
spec:
  selector: { app: coterie-etcd }
  ports:
    - { name: client, port: 2379 }
---
# Gives each member a name that stays when its pod gets another address.
apiVersion: v1
kind: Service
metadata:
  name: coterie-etcd-members
  labels: { app: coterie-etcd }
spec:
  clusterIP: None
  # A member is ready only when there is a leader, so the members must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { app: coterie-etcd }
  ports:
    - { name: members, port: 2380 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: coterie-etcd
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: coterie-etcd }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: coterie-etcd
spec:
  podSelector:
    matchLabels: { app: coterie-etcd }
  policyTypes: [Ingress]
  ingress:
    # Clients need no login, so only pods with this label may connect.
    - ports: [{ port: 2379 }]
      from:
        - podSelector:
            matchLabels: { coterie-etcd-client: "true" }
    - ports: [{ port: 2381 }]
    - ports: [{ port: 2380 }]
      from:
        - podSelector:
            matchLabels: { app: coterie-etcd }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: coterie-etcd
spec:
  serviceName: coterie-etcd-members
  # The members are also listed below. This number alone does not change the cluster.
  replicas: 3
  # If the pods started one by one, the first would wait forever for the others.
  podManagementPolicy: Parallel
  # With Parallel, a rolling update can stop a pod while another one is down. Delete the pods one at a time instead.
  updateStrategy: { type: OnDelete }
  selector:
    matchLabels: { app: coterie-etcd }
  template:
    metadata:
      labels: { app: coterie-etcd }
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "2381"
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
                  matchLabels: { app: coterie-etcd }
      containers:
        - name: etcd
          # Replace this with the image in your registry.
          image: registry.example/coterie-etcd
          args:
            - --name=$(POD_NAME)
            - --data-dir=/data/member
            - --listen-client-urls=http://0.0.0.0:2379
            - --advertise-client-urls=http://$(POD_NAME).coterie-etcd-members.$(NAMESPACE).svc:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --initial-advertise-peer-urls=http://$(POD_NAME).coterie-etcd-members:2380
            - --initial-cluster=coterie-etcd-0=http://coterie-etcd-0.coterie-etcd-members:2380,coterie-etcd-1=http://coterie-etcd-1.coterie-etcd-members:2380,coterie-etcd-2=http://coterie-etcd-2.coterie-etcd-members:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --secret-file=/secrets/members
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
          ports:
            - { name: client, containerPort: 2379 }
            - { name: metrics, containerPort: 2381 }
            - { name: members, containerPort: 2380 }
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
          secret: { secretName: coterie-etcd, defaultMode: 288 }
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
