# Three nodes of `coterie serve`, with web and worker Deployments that scale around them. Needs Kubernetes 1.31.
# See docs/guides/clients.md.
#
#   kubectl create secret generic coterie --from-literal=secret="$(openssl rand -hex 32)" \
#     --from-literal=token="$(openssl rand -hex 32)" --from-literal=metrics="$(openssl rand -hex 32)"
#   kubectl apply -f packages/services/cluster/deploy/kubernetes.yaml
#
# Prometheus needs a job of its own, because /metrics needs a token. Put the secret's value `metrics` into the file coterie-token:
#
#   - job_name: coterie
#     authorization: { credentials_file: coterie-token }
#     static_configs:
#       - targets:
#           - coterie-0.coterie-nodes.default.svc:7200
#           - coterie-1.coterie-nodes.default.svc:7200
#           - coterie-2.coterie-nodes.default.svc:7200
apiVersion: v1
kind: Service
metadata:
  name: coterie
spec:
  selector: { app: coterie }
  ports:
    - { name: http, port: 7200 }
---
apiVersion: v1
kind: Service
metadata:
  name: coterie-nodes
spec:
  clusterIP: None
  # The nodes must find each other before they are ready.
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
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: coterie
spec:
  podSelector:
    matchLabels: { app: coterie }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 7200 }]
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
  # Scale the workers, not the nodes.
  replicas: 3
  # If the pods started one by one, the first would wait forever for the other founders.
  podManagementPolicy: Parallel
  # With Parallel, a rolling update can stop a pod while another one is down. Delete the pods one at a time instead.
  updateStrategy: { type: OnDelete }
  selector:
    matchLabels: { app: coterie }
  template:
    metadata:
      labels: { app: coterie }
    spec:
      # The variables of the Service `coterie` would look like settings.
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
                  matchLabels: { app: coterie }
      # If all machines have this label, use DoNotSchedule, because a volume ties its pod to a zone.
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: coterie }
      containers:
        - name: node
          # Replace this with the image of tools/deploy/Dockerfile in your registry.
          image: registry.example/coterie-server
          args: [serve]
          env:
            - { name: COTERIE_DATA, value: /data/coterie }
            - { name: COTERIE_HTTP, value: "0.0.0.0:7200" }
            - { name: COTERIE_SEEDS, value: "dns://coterie-nodes:7201" }
            # Remove this once the cluster is running.
            - { name: COTERIE_FOUNDERS, value: "coterie-0,coterie-1,coterie-2" }
            # Kubernetes 1.35 copies this label from the machine. Without the label, the node has no zone.
            - name: COTERIE_ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            - name: COTERIE_SECRET
              valueFrom: { secretKeyRef: { name: coterie, key: secret } }
            - name: COTERIE_TOKENS
              valueFrom: { secretKeyRef: { name: coterie, key: token } }
            # Without this key, /metrics needs a token with the scope cluster:read.
            - name: COTERIE_METRICS_TOKEN
              valueFrom: { secretKeyRef: { name: coterie, key: metrics, optional: true } }
          ports:
            - { name: http, containerPort: 7200 }
            - { name: nodes, containerPort: 7201 }
          # Gives the Service time to stop sending new clients to this pod.
          lifecycle:
            preStop: { sleep: { seconds: 5 } }
          # /livez does not fail without a majority, because a restart would not help.
          livenessProbe:
            httpGet: { path: /livez, port: http }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            requests: { cpu: 500m, memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  selector:
    matchLabels: { app: web }
  template:
    metadata:
      labels: { app: web }
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: web
          # Replace this with your application.
          image: registry.example/app
          command: [node, web.mjs]
          env:
            - { name: HOST, value: 0.0.0.0 }
            - { name: COTERIE_URL, value: "http://coterie:7200" }
            - name: COTERIE_TOKEN
              valueFrom: { secretKeyRef: { name: coterie, key: token } }
          ports:
            - { name: http, containerPort: 8080 }
          readinessProbe:
            httpGet: { path: /, port: http }
          lifecycle:
            preStop: { sleep: { seconds: 5 } }
          resources:
            requests: { cpu: 250m, memory: 128Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: web
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web }
  minReplicas: 2
  maxReplicas: 50
  metrics:
    - type: Resource
      resource: { name: cpu, target: { type: Utilization, averageUtilization: 70 } }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: worker
spec:
  selector:
    matchLabels: { app: worker }
  template:
    metadata:
      labels: { app: worker }
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: worker
          # Replace this with your application.
          image: registry.example/app
          command: [node, worker.mjs]
          env:
            - { name: COTERIE_URL, value: "http://coterie:7200" }
            - name: COTERIE_TOKEN
              valueFrom: { secretKeyRef: { name: coterie, key: token } }
          resources:
            requests: { cpu: 250m, memory: 128Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
---
# To scale by the backlog instead of CPU time, replace this with keda.yaml.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: worker
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: worker }
  minReplicas: 2
  maxReplicas: 50
  metrics:
    - type: Resource
      resource: { name: cpu, target: { type: Utilization, averageUtilization: 70 } }
---
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector: { app: web }
  ports:
    - { name: http, port: 80, targetPort: http }
