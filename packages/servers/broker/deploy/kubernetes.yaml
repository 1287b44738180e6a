# Three members with encrypted links, each with its own volume. Needs Kubernetes 1.31. See docs/containers.md.
#
#   kubectl create secret generic coterie-broker --from-literal=members="$(openssl rand -hex 32)" \
#     --from-literal=users="app:$(openssl rand -hex 16)"
#   kubectl apply -f packages/servers/broker/deploy/kubernetes.yaml
apiVersion: v1
kind: Service
metadata:
  name: coterie-broker
  labels: { app: coterie-broker }
spec:
  selector: { app: coterie-broker }
  ports:
    - { name: amqp, port: 5672 }
    - { name: management, port: 15672 }
---
# Gives each member a name that stays when its pod gets another address.
apiVersion: v1
kind: Service
metadata:
  name: coterie-broker-members
  labels: { app: coterie-broker }
spec:
  clusterIP: None
  # A member is ready only when there is a leader, so the members must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { app: coterie-broker }
  ports:
    - { name: members, port: 7100 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: coterie-broker
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: coterie-broker }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: coterie-broker
spec:
  podSelector:
    matchLabels: { app: coterie-broker }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 5672 }, { port: 15672 }]
    - ports: [{ port: 7100 }]
      from:
        - podSelector:
            matchLabels: { app: coterie-broker }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: coterie-broker
spec:
  serviceName: coterie-broker-members
  # The members are also listed below. This number alone does not change the cluster.
  replicas: 3
  # If the pods started one by one, the first would wait forever for a majority.
  podManagementPolicy: Parallel
  # With Parallel, a rolling update can stop a pod while another one is down. Delete the pods one at a time instead.
  updateStrategy: { type: OnDelete }
  selector:
    matchLabels: { app: coterie-broker }
  template:
    metadata:
      labels: { app: coterie-broker }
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
                  matchLabels: { app: coterie-broker }
      containers:
        - name: broker
          # Replace this with the image in your registry.
          image: registry.example/coterie-broker
          args:
            - --id=$(POD_NAME)
            - --data=/data/member
            - --peers=coterie-broker-0=coterie-broker-0.coterie-broker-members:7100,coterie-broker-1=coterie-broker-1.coterie-broker-members:7100,coterie-broker-2=coterie-broker-2.coterie-broker-members:7100
            - --listen-peers=0.0.0.0:7100
            - --address=0.0.0.0
            - --management-address=0.0.0.0
            - --secret-file=/secrets/members
            - --user-file=/secrets/users
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
          ports:
            - { name: amqp, containerPort: 5672 }
            - { name: management, containerPort: 15672 }
            - { name: members, containerPort: 7100 }
          # Gives the service time to stop sending new clients to this pod.
          lifecycle:
            preStop: { sleep: { seconds: 5 } }
          # A member listens only after it has read its data. It gets ten minutes for that.
          startupProbe:
            httpGet: { path: /livez, port: management }
            periodSeconds: 2
            failureThreshold: 300
            timeoutSeconds: 2
          # /livez does not fail without a majority, because a restart would not help.
          livenessProbe:
            httpGet: { path: /livez, port: management }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: management }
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
          secret: { secretName: coterie-broker, defaultMode: 288 }
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
