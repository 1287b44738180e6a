// Does a kubelet's part for the pods of a StatefulSet: their names, variables, volumes and probes.
import { chmodSync, chownSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { withCommand } from "../src/container.ts";
import { root } from "../src/files.ts";
import { run } from "../src/programs.ts";
import { sandbox } from "../src/sandbox.ts";
import { resolveFields } from "./containers.ts";

/** The secret that the commands in a manifest's comment, or on its page, create. */
export async function createSecret(path, image, folder) {
  const text = readFileSync(join(root, path), "utf8");
  const values = {};
  for (const [, key, value] of text.matchAll(/--from-literal=(\w+)=("[^"]+")/g))
    values[key] = (await run(["sh", "-c", `printf %s ${value}`])).stdout;
  for (const [command] of text.matchAll(/coterie keygen .*/g)) {
    await run(
      sandbox({ ...image, user: "root", workdir: "/mnt" }, ["--bind", folder, "/mnt"], command.split(" ")),
    );
    for (const key of readdirSync(join(folder, "keys")))
      values[key] = readFileSync(join(folder, "keys", key));
  }
  return { [/create secret generic (\S+)/.exec(text)[1]]: values };
}

/** The variables that Kubernetes sets for a Service, unless `enableServiceLinks` is false. */
function linksOf({ metadata, spec }, address) {
  const [prefix, { port }] = [metadata.name.toUpperCase().replaceAll("-", "_"), spec.ports[0]];
  return [
    [`${prefix}_SERVICE_HOST`, address],
    [`${prefix}_SERVICE_PORT`, `${port}`],
    [`${prefix}_PORT`, `tcp://${address}:${port}`],
  ];
}

/** A volume belongs to root, and to the group `fsGroup`. */
function mountsOf({ containers, volumes = [], securityContext }, secrets, folder) {
  const own = (path, mode) => {
    chownSync(path, 0, securityContext.fsGroup ?? 0);
    chmodSync(path, mode);
  };
  return containers[0].volumeMounts.flatMap(({ name, mountPath }) => {
    const path = join(folder, name);
    mkdirSync(path, { recursive: true });
    own(path, 0o2775);
    const secret = volumes.find((volume) => volume.name === name)?.secret;
    for (const [key, value] of Object.entries(secret ? secrets[secret.secretName] : {})) {
      writeFileSync(join(path, key), value);
      own(join(path, key), secret.defaultMode ?? 0o644);
    }
    return [secret ? "--ro-bind" : "--bind", path, mountPath];
  });
}

export function planPod(objects, pod, { image, secrets, address, folder }) {
  const { serviceName, template } = objects.find(({ kind }) => kind === "StatefulSet").spec;
  const [container] = template.spec.containers;
  const { args, variables } = resolveFields(container, { ...pod, address }, secrets);
  const links = objects
    .filter(
      ({ kind, spec }) =>
        kind === "Service" && spec.clusterIP !== "None" && template.spec.enableServiceLinks !== false,
    )
    .flatMap((service) => linksOf(service, address));
  const user = `${template.spec.securityContext.runAsUser ?? image.user}`;
  const all = { ...image.variables, ...Object.fromEntries(links), ...variables };
  const portOf = (name) => container.ports.find((port) => port.name === name).containerPort;
  return {
    hostname: pod.name,
    names: [`${pod.name}.${serviceName}`, serviceName],
    image: withCommand({ ...image, user, variables: all }, container.command, args),
    mounts: mountsOf(template.spec, secrets, join(folder, pod.name)),
    ports: container.ports.map(({ containerPort }) => containerPort),
    probes: [container.startupProbe, container.livenessProbe, container.readinessProbe]
      .filter(Boolean)
      .map(({ httpGet }) => `http://${address}:${portOf(httpGet.port)}${httpGet.path}`),
  };
}
