// Reads the deployment files, and returns the containers as Docker and Kubernetes would start them.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse, parseAllDocuments } from "yaml";

export const root = join(import.meta.dirname, "../../..");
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

export function kubernetes(server) {
  const objects = objectsOf(server);
  const { metadata, spec } = objects.find(({ kind }) => kind === "StatefulSet");
  const service = objects.find((one) => one.kind === "Service" && one.spec.clusterIP !== "None");
  const [container] = spec.template.spec.containers;
  const mountOf = ({ name }) => container.volumeMounts.find((one) => one.name === name).mountPath;
  // The comment at the top of the file creates the secret.
  const keys = [...read(server, "kubernetes.yaml").matchAll(/--from-literal=(\w+)/g)].map(([, key]) => key);
  return Array.from({ length: spec.replicas }, (_, i) => {
    const index = i + (spec.ordinals?.start ?? 0);
    const fields = {
      "metadata.name": `${metadata.name}-${index}`,
      "metadata.namespace": "default",
      "metadata.labels['apps.kubernetes.io/pod-index']": `${index}`,
    };
    const variables = Object.fromEntries(
      container.env.map(({ name, value, valueFrom }) => [
        name,
        value ?? fields[valueFrom.fieldRef.fieldPath],
      ]),
    );
    return {
      host: `${fields["metadata.name"]}.${spec.serviceName}`,
      args: container.args.map((arg) => arg.replace(/\$\((\w+)\)/g, (_all, name) => variables[name])),
      variables,
      volume: mountOf(spec.volumeClaimTemplates[0].metadata),
      secrets: keys.map((key) => `${mountOf(spec.template.spec.volumes[0])}/${key}`),
      clientPorts: service.spec.ports.map(({ port }) => port),
      probePorts: [container.startupProbe, container.livenessProbe, container.readinessProbe].map(
        ({ httpGet }) => container.ports.find(({ name }) => name === httpGet.port).containerPort,
      ),
    };
  });
}
