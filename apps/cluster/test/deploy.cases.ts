import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import type { Option } from "commander";
import { parse, parseAllDocuments } from "yaml";
import { consensusNames } from "../src/consensus.ts";
import { createServer } from "../src/http/server.ts";
import { layOut } from "../src/lab/supervisor/layout.ts";
import { program } from "../src/main.ts";
import { startNode } from "../src/node/node.ts";
import { type NodeFlags, type NodeSettings, parseSettings } from "../src/node/settings.ts";
import { LocalStore } from "./support/local-store.ts";
import { quiet } from "./support/nodes.ts";

// biome-ignore lint/suspicious/noExplicitAny: the structure of the manifests is what is tested here.
type Part = any;

const folder = join(import.meta.dirname, "../deploy");
const read = (name: string): Promise<string> => readFile(join(folder, name), "utf8");

const commandOf = (name: string) => program.commands.find((command) => command.name() === name)!;

/** Parses options of `coterie node`. Throws for an unknown option. */
function settingsOf(given: Iterable<readonly [string, string]>, nameOf: (option: Option) => unknown) {
  const flags = Array.from(given, ([name, value]) => {
    const option = commandOf("node").options.find((one) => nameOf(one) === name);
    if (option === undefined) throw new Error(`coterie node has no ${name}`);
    return [option.attributeName(), value];
  });
  return parseSettings(Object.fromEntries(flags) as NodeFlags);
}

/** Whether a node serves a path. */
async function isServed(path: string): Promise<boolean> {
  const server = createServer(new LocalStore(), { cluster: "test" });
  return (await server.inject(path)).statusCode === 200;
}

test("compose.yaml starts nodes that find each other, at the command line's default addresses", async (t) => {
  const { services } = parse(await read("compose.yaml"), { merge: true });
  const { keys, ...nodes } = services;
  const ids = Object.keys(nodes);
  t.is(keys.command[0], commandOf("keygen").name());
  t.deepEqual(keys.command.slice(1, 1 + ids.length), ids);
  const published: string[] = [];
  for (const [id, { command, environment, ports, volumes, healthcheck }] of Object.entries<Part>(nodes)) {
    t.deepEqual(command, ["node", "--insecure-http"]);
    const settings = settingsOf(
      [...Object.entries<string>(environment), [command[1], "true"]],
      (option) => option.envVar ?? option.long,
    );
    t.like(settings, { id, voters: ids, advertise: `tcp://${id}:7201` });
    for (const seed of settings.seeds) t.true(ids.includes(new URL(seed).hostname), seed);
    const [host, port, inside] = ports[0].split(":");
    t.is(Number(inside), settings.http.port);
    published.push(`http://${host}:${port}`);
    t.deepEqual(volumes, [`${id}:${settings.directory}`, `keys:${settings.keys}:ro`]);
    const probe = new URL(/http:[^']+/.exec(healthcheck.test.at(-1))![0]);
    t.is(Number(probe.port), settings.http.port);
    t.true(await isServed(probe.pathname));
  }
  t.deepEqual(published, commandOf("get").getOptionValue("nodes"));
});

test("kubernetes.yaml starts pods that find each other through their service", async (t) => {
  const all = parseAllDocuments(await read("kubernetes.yaml")).map((document) => document.toJS());
  const only = (kind: string, name?: string) =>
    all.find((one) => one.kind === kind && (name === undefined || one.metadata.name === name));
  const { replicas, serviceName, template, selector, volumeClaimTemplates } = only("StatefulSet").spec;
  const name: string = only("StatefulSet").metadata.name;
  const [container] = template.spec.containers;
  const pods = Array.from({ length: replicas }, (_, i) => `${name}-${i}`);
  const [command, ...options] = container.args as string[];
  t.is(command, "node");
  const given = options.map((option): [string, string] => {
    const [flag, value = "true"] = option
      .replace("$(POD_NAME)", pods[0]!)
      .replace("$(POD_IP)", "10.0.0.1")
      .split(/=(.*)/);
    return [flag!, value];
  });
  const settings: NodeSettings = settingsOf(given, (option) => option.long);
  t.deepEqual(settings.voters, pods);
  t.deepEqual(settings.seeds, [`dns://${serviceName}:7201`]);

  const { ports } = container;
  t.deepEqual(
    ports.map((port: Part) => port.containerPort),
    [settings.http.port, 7201],
  );
  t.is(Number(new URL(settings.listen).port), 7201);
  for (const { httpGet } of [container.startupProbe, container.livenessProbe, container.readinessProbe]) {
    t.is(httpGet.port, "http");
    t.true(await isServed(httpGet.path));
  }
  const { annotations, labels } = template.metadata;
  t.true(await isServed(annotations["prometheus.io/path"]));
  t.is(Number(annotations["prometheus.io/port"]), settings.http.port);

  const mounted = container.volumeMounts.map((mount: Part) => mount.name).sort();
  const volumes = [
    ...volumeClaimTemplates.map((claim: Part) => claim.metadata.name),
    ...template.spec.volumes.map((volume: Part) => volume.name),
  ];
  t.deepEqual(volumes.sort(), mounted);
  t.is(only("Service", serviceName).spec.clusterIP, "None");
  for (const matched of [
    selector.matchLabels,
    only("PodDisruptionBudget").spec.selector.matchLabels,
    only("NetworkPolicy").spec.podSelector.matchLabels,
    only("Service", "coterie").spec.selector,
    only("Service", serviceName).spec.selector,
  ])
    t.deepEqual(matched, labels);
});

test("the image is built by existing commands, and runs the command line", async (t) => {
  const dockerfile = await read("Dockerfile");
  const root = JSON.parse(await readFile(join(folder, "../../../package.json"), "utf8"));
  for (const [, script] of dockerfile.matchAll(/npm run (?:--\S+ )*(\S+)/g))
    t.true(script! in root.scripts, script);
  const { bin } = JSON.parse(await readFile(join(folder, "../../../packages/coterie/package.json"), "utf8"));
  t.deepEqual(JSON.parse(/^ENTRYPOINT (.*)$/m.exec(dockerfile)![1]!), Object.keys(bin));
});

for (const consensus of consensusNames)
  test(`/metrics has the metrics of every kind of node, with ${consensus}`, async (t) => {
    const directory = temporaryFolder(t);
    const [settings] = await layOut({ nodes: 1, cluster: "test", directory, port: 0, consensus });
    await using _running = await startNode(settings!, quiet);
    const url = `http://127.0.0.1:${settings!.http.port}`;
    await (await fetch(`${url}/kv/key`, { method: "PUT", body: "value" })).json();
    const numbers = await (await fetch(`${url}/metrics`)).text();
    t.regex(numbers, /^coterie_group_is_leader\{group="\w+"\} 1$/m);
    t.regex(numbers, /^coterie_write_duration_seconds_count\{group="\w+"\} [1-9]/m);
  });
