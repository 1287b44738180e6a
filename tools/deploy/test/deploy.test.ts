import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import "./compose.cases.ts";
import { root } from "../src/files.ts";
import { compose, kubernetes, objectsOf } from "./containers.ts";

/** The packages do not export their command lines. */
const load = (server, file) => import(join(root, "packages/servers", server, "src/run", file));
const bare = (address) => address.replace(/^\w+:\/\//, "");

/** What each server's own parser makes of a container's flags and variables. */
const parsers = {
  async etcd({ args, variables }) {
    const parsed = (await load("etcd", "flags.ts")).configurationOf(args, variables);
    return {
      ...parsed,
      advertised: bare(parsed.peerUrls[0]),
      others: [...parsed.members].filter(([id]) => id !== parsed.id),
      open: parsed.ports,
      probePort: parsed.ports.find(({ isForMetrics }) => isForMetrics).port,
      secrets: [parsed.secretFile],
    };
  },
  async zookeeper({ args, variables }) {
    const flags = (await load("zookeeper", "flags.ts")).parseFlags(args);
    const machine = { variables, hostName: "unknown", read: () => Promise.reject(new Error("no file")) };
    const { options, ...plan } = await (await load("zookeeper", "plan.ts")).planOf(flags, machine);
    return {
      ...plan,
      advertised: bare(plan.advertise),
      others: Object.entries(plan.peers).filter(([id]) => id !== plan.id),
      open: [options, options.prometheus],
      probePort: options.prometheus.port,
      secrets: [flags.secretFile],
    };
  },
  async broker({ args }) {
    const flags = (await load("broker", "flags.ts")).parseFlags(args);
    return {
      ...flags,
      advertised: bare(flags.advertise),
      others: Object.entries(flags.peers),
      open: [flags, flags.management],
      probePort: flags.management.port,
      secrets: [flags.secretFile, flags.userFile],
    };
  },
};

for (const [server, parse] of Object.entries(parsers)) {
  for (const containersOf of [compose, kubernetes])
    test(`${server}: ${containersOf.name} starts three members that find each other and serve their ports`, async (t) => {
      const containers = containersOf(server);
      const members = await Promise.all(containers.map(parse));
      t.is(new Set(members.map(({ id }) => id)).size, 3);
      for (const [i, member] of members.entries()) {
        const { host, volume, secrets, clientPorts, probePorts } = containers[i];
        const [, port] = /^0\.0\.0\.0:(\d+)$/.exec(bare(member.listen));
        t.is(member.advertised, `${host}:${port}`);
        t.deepEqual(
          member.others.map(([id, address]) => [id, bare(address)]),
          members.filter((other) => other !== member).map(({ id, advertised }) => [id, advertised]),
        );
        t.true(member.data.startsWith(`${volume}/`));
        t.deepEqual(member.secrets, secrets);
        const open = member.open.filter(({ address }) => address === "0.0.0.0").map((one) => one.port);
        for (const wanted of [...clientPorts, ...probePorts]) t.true(open.includes(wanted), `${wanted}`);
        for (const probed of probePorts) t.is(probed, member.probePort);
      }
    });

  test(`${server}: the objects of Kubernetes select the pods, and let the members connect`, async (t) => {
    const objects = objectsOf(server);
    const specOf = (kind) => objects.find((one) => one.kind === kind).spec;
    const { serviceName, template } = specOf("StatefulSet");
    for (const { spec } of objects) {
      const selector = spec.selector ?? spec.podSelector;
      t.deepEqual(selector.matchLabels ?? selector, template.metadata.labels);
    }
    const headless = objects.find(({ metadata }) => metadata.name === serviceName);
    t.like(headless.spec, { clusterIP: "None", publishNotReadyAddresses: true });
    const [container] = kubernetes(server);
    const allowed = specOf("NetworkPolicy").ingress.flatMap(({ ports }) => ports.map(({ port }) => port));
    const { advertised } = await parse(container);
    for (const port of [...container.clientPorts, Number(advertised.split(":")[1])])
      t.true(allowed.includes(port), `${port}`);
  });

  test(`${server}: Compose builds an image with the server's command`, (t) => {
    const { bin } = JSON.parse(readFileSync(join(root, "packages/servers", server, "package.json"), "utf8"));
    t.true(`coterie-${compose(server)[0].service.build.args.SERVER}` in bin);
  });
}

test("a container with a read-only root has a temporary folder", (t) => {
  const servers = Object.keys(parsers).map((name) => `packages/servers/${name}`);
  for (const folder of ["apps/cluster", "packages/services/cluster", ...servers]) {
    const read = (name) => readFileSync(join(root, folder, "deploy", name), "utf8");
    t.regex(read("compose.yaml"), /tmpfs: \["\/tmp\b/, folder);
    t.regex(read("kubernetes.yaml"), /name: tmp, mountPath: \/tmp .*name: tmp, emptyDir/s, folder);
  }
});
