// Reads the deployment files, and returns the containers as Docker and Kubernetes would start them.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse, parseAllDocuments } from "yaml";
import { root } from "../src/files.ts";

const read = (server, name) => readFileSync(join(root, "packages/servers", server, "deploy", name), "utf8");

export function compose(server) {
  const { services, secrets, volumes } = parse(read(server, "compose.yaml"), { merge: true });
  return Object.entries(services).map(([host, service]) => {
    const [volume, mount] = service.volumes[0].split(":");
    const probe = new URL(/http:[^']+/.exec(service.healthcheck.test.at(-1))[0]);
    return {
      host,
      args: service.command,
      variables: service.environment ?? {},
      volume: volume in volumes && volume === host ? mount : undefined,
      secrets: service.secrets.filter((name) => name in secrets).map((name) => `/run/secrets/${name}`),
      clientPorts: service.ports.map((entry) => Number(entry.split(":")[2])),
      probePorts: [Number(probe.port)],
      service,
    };
  });
}

export const objectsOf = (server) =>
  parseAllDocuments(read(server, "kubernetes.yaml")).map((one) => one.toJS());

export const podsOf = ({ metadata, spec }) =>
  Array.from({ length: spec.replicas }, (_, i) => {
    const index = i + (spec.ordinals?.start ?? 0);
    return { name: `${metadata.name}-${index}`, index };
  });

/** The arguments and variables that a container has in one pod. */
export function resolveFields(container, pod, secrets = {}) {
  const fields = {
    "metadata.name": pod.name,
    "metadata.namespace": "default",
    "metadata.labels['apps.kubernetes.io/pod-index']": `${pod.index}`,
    "metadata.labels['topology.kubernetes.io/zone']": "",
    "status.podIP": pod.address,
  };
  const lookUp = ({ fieldRef, secretKeyRef }) =>
    fieldRef ? fields[fieldRef.fieldPath] : secrets[secretKeyRef.name][secretKeyRef.key];
  const variables = Object.fromEntries(
    container.env.map(({ name, value, valueFrom }) => [name, value ?? lookUp(valueFrom)]),
  );
  return {
    variables,
    args: container.args?.map((arg) => arg.replace(/\$\((\w+)\)/g, (_all, name) => variables[name])),
  };
}

export function kubernetes(server) {
  const objects = objectsOf(server);
  const { metadata, spec } = objects.find(({ kind }) => kind === "StatefulSet");
  const service = objects.find((one) => one.kind === "Service" && one.spec.clusterIP !== "None");
  const [container] = spec.template.spec.containers;
  const mountOf = ({ name }) => container.volumeMounts.find((one) => one.name === name).mountPath;
  // The comment at the top of the file creates the secret.
  const keys = [...read(server, "kubernetes.yaml").matchAll(/--from-literal=(\w+)/g)].map(([, key]) => key);
  return podsOf({ metadata, spec }).map((pod) => {
    return {
      host: `${pod.name}.${spec.serviceName}`,
      ...resolveFields(container, pod),
      volume: mountOf(spec.volumeClaimTemplates[0].metadata),
      secrets: keys.map((key) => `${mountOf(spec.template.spec.volumes[0])}/${key}`),
      clientPorts: service.spec.ports.map(({ port }) => port),
      probePorts: [container.startupProbe, container.livenessProbe, container.readinessProbe].map(
        ({ httpGet }) => container.ports.find(({ name }) => name === httpGet.port).containerPort,
      ),
    };
  });
}
