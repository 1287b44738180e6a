// Runs the Compose file of `coterie serve` as processes. Each node has its own loopback address in place of a container.
import { spawn } from "node:child_process";
import { randomBytes, randomInt } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import test from "ava";
import { parse, parseAllDocuments } from "yaml";
import { root } from "../src/files.ts";

const deploy = join(root, "packages/services/cluster/deploy");
const { services } = parse(readFileSync(join(deploy, "compose.yaml"), "utf8"), { merge: true });

test("the Kubernetes manifests have the variables of the Compose file, and names that fit together", (t) => {
  const objects = parseAllDocuments(readFileSync(join(deploy, "kubernetes.yaml"), "utf8")).map((one) =>
    one.toJS(),
  );
  const specOf = (kind, name) => objects.find((one) => one.kind === kind && one.metadata.name === name).spec;
  const variablesOf = ({ template }) =>
    Object.fromEntries(
      template.spec.containers[0].env.map(({ name, value, valueFrom }) => [name, value ?? valueFrom]),
    );
  const set = specOf("StatefulSet", "coterie");
  // The nodes of the Compose file share one machine, so they have no zones.
  const { COTERIE_ZONE: zone, COTERIE_METRICS_TOKEN: metrics, ...node } = variablesOf(set);
  t.is(metrics.secretKeyRef.key, "metrics");
  t.is(set.template.metadata.annotations, undefined, "a scrape by annotations sends no token");
  t.is(
    zone.fieldRef.fieldPath,
    `metadata.labels['${set.template.spec.topologySpreadConstraints[0].topologyKey}']`,
  );
  t.deepEqual(Object.keys(node), Object.keys(services.node1.environment));
  t.is(node.COTERIE_SEEDS, `dns://${set.serviceName}:${specOf("Service", set.serviceName).ports[0].port}`);
  t.is(node.COTERIE_FOUNDERS, Array.from({ length: set.replicas }, (_, i) => `coterie-${i}`).join());
  const { selector, ports } = specOf("Service", "coterie");
  t.deepEqual([selector, `0.0.0.0:${ports[0].port}`], [set.template.metadata.labels, node.COTERIE_HTTP]);
  for (const name of ["web", "worker"])
    t.like(variablesOf(specOf("Deployment", name)), {
      COTERIE_URL: `http://coterie:${ports[0].port}`,
      COTERIE_TOKEN: node.COTERIE_TOKENS,
    });
});

test.runIf(process.platform === "linux")(
  "web and worker share jobs through three nodes, of which one is killed",
  async (t) => {
    const folder = mkdtempSync(join(tmpdir(), "serve-"));
    const secrets = {
      COTERIE_SECRET: randomBytes(32).toString("hex"),
      COTERIE_TOKEN: randomBytes(32).toString("hex"),
    };
    const network = `127.${randomInt(1, 250)}.${randomInt(250)}`;
    // Another program may listen on the usual ports of all addresses.
    const ports = randomInt(100, 300);
    const running = {};
    let output = "";
    t.teardown(() => {
      for (const child of Object.values(running)) child.kill("SIGKILL");
      rmSync(folder, { recursive: true, maxRetries: 5 });
      if (!t.passed) t.log(output);
    });
    const start = (name, address, args, more = {}) => {
      const entries = Object.entries(services[name].environment).map(([variable, value]) => [
        variable,
        value
          .replace(/\$\{(\w+).*\}/, (_, secret) => secrets[secret])
          .replaceAll(/\/\/node(\d)/g, `//${network}.$1`)
          .replaceAll(":72", `:${ports}`)
          .replace("0.0.0.0", address)
          .replace("/data", join(folder, name)),
      ]);
      const env = { ...Object.fromEntries(entries), ...more };
      running[name] = spawn(process.execPath, ["--conditions=@coterie/source", ...args], { env });
      for (const stream of [running[name].stdout, running[name].stderr])
        stream.on("data", (text) => (output += text));
    };
    const until = async (isSo) => {
      for (let tries = 0; !(await Promise.try(isSo).catch(() => false)); tries++) {
        if (tries === 1_200) throw new Error(`Never: ${isSo}`);
        await sleep(100);
      }
    };
    const urlOf = (node, path) => `http://${network}.${node}:${ports}00${path}`;
    const startNode = (i) => {
      const { hostname, command } = services[`node${i}`];
      const more = { COTERIE_ID: hostname, COTERIE_LISTEN: `tcp://${network}.${i}:${ports}01` };
      start(
        hostname,
        `${network}.${i}`,
        [join(root, "packages/servers/server/src/main.ts"), ...command],
        more,
      );
    };

    startNode(1);
    await until(async () => (await fetch(urlOf(1, "/livez"))).ok);
    t.is((await fetch(urlOf(1, "/readyz"))).status, 503);
    for (const i of [2, 3]) startNode(i);
    for (const i of [1, 2, 3]) await until(async () => (await fetch(urlOf(i, "/readyz"))).ok);

    const statusWith = async (password) => {
      const headers = password ? { authorization: `Basic ${btoa(`ada:${password}`)}` } : {};
      return (await fetch(urlOf(1, "/console"), { headers })).status;
    };
    t.deepEqual(
      await Promise.all([undefined, secrets.COTERIE_SECRET, secrets.COTERIE_TOKEN].map(statusWith)),
      [401, 401, 200],
    );

    const headers = { authorization: `Bearer ${secrets.COTERIE_TOKEN}` };
    t.like(await (await fetch(urlOf(2, "/console/status"), { headers })).json(), { id: "node2" });

    const source = pathToFileURL(join(root, "packages/services/cluster/src/index.ts"));
    for (const name of ["web", "worker"]) {
      const program = readFileSync(services[name].command[0].replace("/coterie", deploy), "utf8");
      writeFileSync(join(folder, `${name}.mjs`), program.replace("@coterie/cluster", source.href));
      start(name, `${network}.4`, [join(folder, `${name}.mjs`)], { PORT: `${ports}80` });
    }
    const welcome = async (body) => {
      await until(async () => (await fetch(`http://${network}.4:${ports}80/`, { method: "POST", body })).ok);
      await until(() => output.includes(`Welcome, ${body}`));
    };
    await welcome("ada");
    const hasClients = async (i) =>
      /^coterie_gateway_clients [1-9]/m.test(await (await fetch(urlOf(i, "/metrics"), { headers })).text());
    const busy = (await Promise.all([1, 2, 3].map(hasClients))).indexOf(true) + 1;
    running[`node${busy}`].kill("SIGKILL");
    await welcome("grace");

    for (const name of ["web", "worker", `node${(busy % 3) + 1}`]) {
      running[name].kill("SIGTERM");
      t.deepEqual(await once(running[name], "exit"), [0, null], name);
    }
  },
);
