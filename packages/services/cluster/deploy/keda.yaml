# Scales the Deployment `worker` of kubernetes.yaml by its backlog, and by the age of its oldest job. Needs KEDA 2.10, and a
# Prometheus that scrapes each node as the job `coterie`, as the top of kubernetes.yaml shows. See docs/operations/kubernetes.md.
#
# A Deployment can have only one autoscaler, so first remove the HorizontalPodAutoscaler `worker`, also from kubernetes.yaml:
#
#   kubectl delete hpa worker
#   kubectl apply -f packages/services/cluster/deploy/keda.yaml
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: worker
spec:
  scaleTargetRef: { name: worker }
  minReplicaCount: 1
  maxReplicaCount: 50
  advanced:
    horizontalPodAutoscalerConfig:
      behavior:
        # The oldest job stays old for a while after new workers have started.
        scaleUp:
          policies: [{ type: Percent, value: 100, periodSeconds: 60 }]
  # The trigger that asks for more pods wins. Every node reports the same jobs, hence `max`. A paused queue needs no workers.
  triggers:
    # One pod for every 20 jobs that are ready or running.
    - name: backlog
      type: prometheus
      metricType: AverageValue
      metadata:
        # Replace this with your Prometheus.
        serverAddress: &prometheus http://prometheus.monitoring:9090
        query: >-
          max(coterie_jobs_running{job="coterie", queue="welcome"}
          + coterie_jobs_ready{job="coterie", queue="welcome"} * (1 - coterie_jobs_paused))
        threshold: "20"
        # Without metrics, the number of pods stays as it is.
        ignoreNullValues: "false"
    # More pods while a job has waited for over 30 seconds.
    - name: age
      type: prometheus
      metricType: Value
      metadata:
        serverAddress: *prometheus
        query: >-
          max(coterie_jobs_oldest_wait_seconds{job="coterie", queue="welcome"} * (1 - coterie_jobs_paused))
        threshold: "30"
        ignoreNullValues: "false"
